package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which messages of a queue wait when it gains keys, on a ring without arguments. */
class MovedKeysTest extends PartlyMovedRing {
    private RingClient ofA;

    /** The queues a and c each have an unsettled message of a key that has moved to b. */
    private RingClient startWaits(Map<String, Object> ofOldQueues, Map<String, Object> ofB) throws IOException {
        declare(NOTHING, ofOldQueues, ofB);
        ofA = consume("a", 1);
        RingClient ofC = consume("c", 1);
        publish("a", "b", "old in a");
        publish("c", "b", "old in c");
        changeRing();
        return ofC;
    }

    private List<String> processAll(RingClient consumer) {
        List<String> processed = new ArrayList<>();
        for (run(50); !consumer.held().isEmpty(); run(50)) {
            while (!consumer.held().isEmpty()) {
                processed.add(consumer.ack());
            }
        }
        return processed;
    }

    private static List<String> numbered(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void onlyAMovedKeyWaitsAndOnlyForItsOldQueue(Map<String, Object> kind) throws IOException {
        RingClient ofC = startWaits(kind, kind);
        RingClient ofB = consume("b", 1);
        publish("a", "b", "from a");
        publish("c", "b", "from c");
        publish("b", "b", "stays");
        publisher.publish("", "b", "direct", 0);

        assertThat(processAll(ofB)).containsExactlyInAnyOrder("stays", "direct");
        ack(ofC, "old in c");
        assertThat(processAll(ofB)).containsExactly("from c");
        ack(ofA, "old in a");
        assertThat(processAll(ofB)).containsExactly("from a");
        assertThat(ofB.redelivered).isEmpty();
        assertThat(lostOrders()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aGetPassesAMovedKey(Map<String, Object> kind) throws IOException {
        startWaits(kind, kind);
        publish("a", "b", "moved");
        publish("b", "b", "stays");
        node.pageOut();
        RingClient poller = connect();

        poller.get("b");
        run(100);
        ack(poller, "stays");
        poller.get("b");
        run(100);
        assertThat(poller.held()).isEmpty();

        ack(ofA, "old in a");
        poller.get("b");
        run(100);
        ack(poller, "moved");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void pagedOutMessagesReturnInOrderAndAreNotFlaggedAsRedelivered(Map<String, Object> kind) throws IOException {
        RingClient ofC = startWaits(kind, kind);
        RingClient ofB = consume("b", 50);
        List<String> processed = new ArrayList<>();
        for (int number = 0; number < 30; number++) {
            publish("a", "b", "a" + number);
            publish("b", "b", "b" + number);
            publish("c", "b", "c" + number);
            processed.addAll(processAll(ofB));
            if (number % 7 == 0) {
                node.pageOut();
            }
        }
        assertThat(processed).isEqualTo(numbered("b", 30));
        ofB.close();
        ack(ofC, "old in c");
        ack(ofA, "old in a");
        node.pageOut();

        RingClient next = consume("b", 3);
        List<String> released = processAll(next);

        assertThat(released).filteredOn(body -> body.startsWith("a")).isEqualTo(numbered("a", 30));
        assertThat(released).filteredOn(body -> body.startsWith("c")).isEqualTo(numbered("c", 30));
        assertThat(next.redelivered).isEmpty();
        assertThat(ready("b")).isZero();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void waitingMessagesKeepOnlyAFewMegabytesInMemory(Map<String, Object> kind) throws IOException {
        startWaits(SINGLE_ACTIVE, kind);
        RingClient ofB = consume("b", 1);
        String body = "x".repeat(100_000);
        for (int count = 0; count < 120; count++) {
            publish("a", "b", body);
        }
        publish("b", "b", "stays");

        assertThat(processAll(ofB)).containsExactly("stays");
        assertThat(ready("b")).isEqualTo(120);
        assertThat(node.broker().memory().heldBytes()).isLessThan(5_000_000);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void afterACrashStillOnlyTheMovedKeyWaits(Map<String, Object> kind) throws IOException {
        startWaits(kind, kind);
        publish("a", "b", "moved");
        publish("b", "b", "stays");
        run(100);
        crash();

        RingClient ofB = consume("b", 1);
        assertThat(processAll(ofB)).containsExactly("stays");
        ack(consume("a", 1), "old in a");
        ack(ofB, "moved");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aPurgeDropsTheWaitingMessagesAndLaterOnesStillWait(Map<String, Object> kind) throws IOException {
        startWaits(kind, kind);
        RingClient ofB = consume("b", 1);
        publish("a", "b", "paged out");
        node.pageOut();
        publish("a", "b", "in memory");

        node.vhost().queue("b").port().purge(node.loops().get(0), reply -> {});
        run(100);
        assertThat(ready("b")).isZero();

        publish("a", "b", "later");
        assertThat(ofB.held()).isEmpty();
        ack(ofA, "old in a");
        ack(ofB, "later");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aKeyThatStaysExpiresOnTimeBehindOneThatWaits(Map<String, Object> kind) throws IOException {
        startWaits(SINGLE_ACTIVE, with(kind, Map.of("x-message-ttl", 2_000)));
        publish("a", "b", "moved");
        publish("b", "b", "stays");

        run(2_200);

        assertThat(ready("b")).isEqualTo(1);
        ack(ofA, "old in a");
        ack(consume("b", 1), "moved");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void theEndOfAWaitRestartsOnlyTheTtlOfItsOwnKeys(Map<String, Object> kind) throws IOException {
        startWaits(SINGLE_ACTIVE, with(kind, Map.of("x-message-ttl", 2_000)));
        publish("a", "b", "moved");
        publish("b", "b", "stays");
        run(1_500);

        ack(ofA, "old in a");
        run(1_000);

        assertThat(processAll(consume("b", 1))).containsExactly("moved");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aLengthLimitDropsOnlyKeysThatDoNotWait(Map<String, Object> kind) throws IOException {
        startWaits(SINGLE_ACTIVE, with(kind, Map.of("x-max-length", 2)));
        numbered("moved", 5).forEach(body -> publish("a", "b", body));
        numbered("stays", 5).forEach(body -> publish("b", "b", body));

        RingClient ofB = consume("b", 1);
        assertThat(processAll(ofB)).containsExactly("stays3", "stays4");
        ack(ofA, "old in a");
        assertThat(processAll(ofB)).isEqualTo(numbered("moved", 5));
        assertThat(lostOrders()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aWaitThatNobodyAskedForEndsAtTheLengthLimit(Map<String, Object> kind) throws IOException {
        startWaits(NOTHING, with(kind, Map.of("x-max-length", 3)));
        RingClient ofB = consume("b", 1);
        numbered("moved", 3).forEach(body -> publish("a", "b", body));
        run(500);
        assertThat(ofB.held()).isEmpty();

        publish("a", "b", "moved3");
        run(200);

        assertThat(processAll(ofB)).isEqualTo(numbered("moved", 4));
        assertThat(lostOrders()).containsExactly(LostOrder.Cause.LIMIT);
        assertThat(events(QueueEvent.WaitReachedLimit.class))
                .containsExactly(new QueueEvent.WaitReachedLimit(RING, "a"));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aWaitThatNobodyAskedForEndsAtTheTtl(Map<String, Object> kind) throws IOException {
        startWaits(NOTHING, with(kind, Map.of("x-message-ttl", 2_000)));
        RingClient ofB = consume("b", 1);
        publish("a", "b", "moved");
        run(1_800);
        assertThat(ofB.held()).isEmpty();

        run(400);

        ack(ofB, "moved");
        assertThat(lostOrders()).containsExactly(LostOrder.Cause.LIMIT);
    }

    @Test
    void aPauseOfAWaitingKeyOutlastsTheWaitAndTheWaitOutlastsAPause() throws IOException {
        startWaits(ELASTIC, ELASTIC);
        RingClient ofB = consume("b", 1);
        String key = keys("a", "b", 1).get(0);
        publish("a", "b", "moved");

        act("b", Action.PAUSE, key);
        act("b", Action.RESUME, key);
        assertThat(ofB.held()).isEmpty();
        act("b", Action.PAUSE, key);
        ack(ofA, "old in a");
        assertThat(ofB.held()).isEmpty();

        act("b", Action.RESUME, key);
        ack(ofB, "moved");
    }

    @Test
    void anElasticQueueWithoutMemoryForKeysHoldsAllNewerMessagesInOrder() throws IOException {
        startWaits(ELASTIC, ELASTIC);
        node.broker().memory().keys().add(1L << 40);
        RingClient ofB = consume("b", 100);
        List<String> keys = keys("a", "b", 400);
        for (String round : List.of(" 1", " 2")) {
            for (int i = 0; i < keys.size(); i += 100) {
                keys.subList(i, i + 100).forEach(key -> publisher.publish(key, key + round));
                pass(1);
            }
        }
        publish("b", "b", "stays");
        assertThat(ofB.held()).isEmpty();

        ack(ofA, "old in a");
        List<String> processed = processAll(ofB);

        assertThat(processed).hasSize(2 * keys.size() + 1).contains("stays");
        keys.forEach(key -> assertThat(processed).containsSubsequence(key + " 1", key + " 2"));
    }

    @Test
    void aRequeuedMessagePassesTheWaitingOnesOfItsKey() throws IOException {
        declare(NOTHING, with(ELASTIC, Map.of("x-bucket-prefetch", 10)), NOTHING);
        RingClient first = consume("a", 10);
        RingClient second = consume("b", 10);
        publish("a", "b", "1");
        changeRing();
        publish("a", "b", "2");
        command(RingCatalogCommands.moveTo(List.of("a", "b", "c"), "a"));
        publish("a", "b", "3");

        first.requeue();
        run(100);

        ack(first, "1");
        ack(second, "2");
        ack(first, "3");
    }

    @Test
    void aKeyThatOneBatchOfCommandsPassesThroughAnotherQueueWaitsForItsFirst() throws IOException {
        declare(NOTHING, NOTHING, NOTHING);
        ofA = consume("a", 1);
        publish("a", "b", "old");
        List<String> all = List.of("a", "b", "c");
        List<Command> batch = List.of(RingCatalogCommands.moveTo(all, "c"), RingCatalogCommands.moveTo(all, "b"));
        CompletableFuture<?> done = node.broker().commands().administer(batch);
        run(100);
        assertThat(done).isCompleted();
        RingClient ofB = consume("b", 1);

        publish("a", "b", "new");
        publish("b", "b", "stays");

        assertThat(processAll(ofB)).containsExactly("stays");
        ack(ofA, "old");
        ack(ofB, "new");
    }

    @Test
    void allKeysWaitForAChangeThatHasLeftTheHistory() throws IOException {
        declare(NOTHING, SINGLE_ACTIVE, NOTHING);
        command(RingCatalogCommands.declareQueue(node, "d", NOTHING));
        ofA = consume("a", 1);
        publish("a", "b", "old");
        changeRing();
        for (int change = 0; change < 102; change++) {
            int weight = 1 - change % 2;
            command(RingCatalogCommands.setWeights(List.of("d"), queue -> weight));
        }
        RingClient ofB = consume("b", 1);

        publish("a", "b", "new");

        assertThat(ofB.held()).isEmpty();
        ack(ofA, "old");
        run(5_000);
        ack(ofB, "new");
    }
}
