package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Queues retire from an ordered ring while other queues wait for their messages. Queues a and b belong to an instance
 * that dies, and c and d to its replacement.
 */
class RetirementRelayTest extends SimulatedRing {
    private static final int KEYS = 24;

    private final Map<String, RingClient> consumers = new LinkedHashMap<>();
    private final List<String> processed = new ArrayList<>();
    private int published;

    private void start(Map<String, Object> ofRing, Map<String, Object> ofOld, Map<String, Object> ofNew)
            throws IOException {
        boot();
        Map<String, Object> arguments = new HashMap<>(ofRing);
        arguments.put("x-ordered", true);
        command(new Command.DeclareExchange(
                VHOST,
                RING,
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.of(arguments),
                node.broker().operator()));
        QUEUES.forEach(queue ->
                command(RingCatalogCommands.declareQueue(node, queue, queue.compareTo("c") < 0 ? ofOld : ofNew)));
        bind("a");
        bind("b");
        run(200);
    }

    private void publish(int count) {
        for (int i = 0; i < count; i++) {
            String key = "k" + published % KEYS;
            publisher.publish(key, key + " " + published++);
        }
        run(10);
    }

    private void serve(String queue, int prefetch) {
        consumers.put(queue, connect().consume(queue, prefetch));
    }

    /** Lets each consumer acknowledge one message every 20 ms. */
    private void work(long millis, boolean publishes) {
        for (long passed = 0; passed < millis; passed += 20) {
            publish(publishes && passed % 100 == 0 ? 1 : 0);
            consumers.values().stream().filter(one -> !one.held().isEmpty()).forEach(one -> processed.add(one.ack()));
            run(10);
        }
    }

    private void assertEndsInOrder() {
        for (int seconds = 0;
                seconds < 60 && (processed.stream().distinct().count() < published || isRetiring());
                seconds++) {
            work(1_000, false);
        }
        assertThat(isRetiring()).isFalse();
        assertThat(processed.stream().distinct()).hasSize(published);
        RetirementTest.assertInOrder(processed);
        assertThat(node.vhost().ringWaits().lostOrders(RING)).isEmpty();
    }

    private String obstacleOf(String queue) {
        return leaderOf(queue).retirementProgress().obstacle();
    }

    private QueueLeader leaderOf(String queue) {
        return node.broker().queues().localQueue(node.vhost().queue(queue).id());
    }

    private boolean isRetiring() {
        return !node.vhost().retirements().of(RING).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aReplacementProcessesTheBacklogOfADeadInstanceFirst(Map<String, Object> kind) throws IOException {
        start(Map.of("x-retire-after", 3_000), kind, kind);
        publish(200);
        node.pageOut();
        for (String queue : List.of("c", "d")) {
            bind(queue);
            serve(queue, 5);
        }
        work(8_000, true);
        assertEndsInOrder();
        assertThat(processed).doesNotHaveDuplicates();
        assertThat(consumers.values()).allMatch(consumer -> consumer.redelivered.isEmpty());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20_000})
    void aWaitDoesNotTimeOutBeforeTheAutomaticRetirement(int consumersDelayMillis) throws IOException {
        start(Map.of("x-retire-after", 5_000, "x-ordered-timeout", 1_000), Map.of(), Map.of());
        publish(100);
        bind("c");
        work(consumersDelayMillis, true);
        serve("c", 1);
        work(8_000, true);
        assertEndsInOrder();
    }

    static LongStream seeds() {
        Long seed = Long.getLong("seed");
        return seed == null ? LongStream.range(0, Long.getLong("seeds", 20)) : LongStream.of(seed);
    }

    /**
     * The instances start, stop and return in any order, consumers requeue and lose their connections, and the node
     * crashes.
     */
    @Tag("slow")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void keysStayInOrderInAnyOrderOfEvents(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        start(
                Map.of("x-retire-after", 1_000, "x-ordered-timeout", 0),
                kinds().get(random.nextInt(5)),
                kinds().get(random.nextInt(5)));
        publish(150);
        for (int step = 0; step < 12; step++) {
            String queue = QUEUES.get(random.nextInt(QUEUES.size()));
            RingClient consumer = consumers.get(queue);
            if (consumer == null) {
                bind(queue);
                serve(queue, 1);
            } else if (random.nextBoolean()) {
                consumers.remove(queue).close();
            } else if (!consumer.held().isEmpty()) {
                consumer.requeue();
            } else {
                run(500);
                crash();
                List.copyOf(consumers.keySet()).forEach(served -> serve(served, 1));
            }
            publish(random.nextInt(40));
            work(random.nextInt(2_500), true);
        }
        bind("e");
        consumers.computeIfAbsent("e", queue -> connect().consume(queue, 1));
        assertEndsInOrder();
    }

    @Test
    void anOperatorRetiresOneQueueAfterAnother() throws IOException {
        start(Map.of(), Map.of(), Map.of());
        publish(100);
        bind("c");
        serve("c", 5);
        for (String queue : List.of("a", "b")) {
            command(RingCatalogCommands.retire(queue));
            work(6_000, true);
        }
        assertEndsInOrder();
    }

    @Test
    void aLengthLimitOfTheWaitingQueueDoesNotStopTheRetirement() throws IOException {
        start(Map.of("x-ordered-timeout", 0), Map.of(), Map.of("x-max-length", 10, "x-overflow", "reject-publish"));
        // The backlog is larger than a credit window, so a move would block at the full gate.
        while (published < 200) {
            publisher.publish("key", "key".repeat(10_000) + " " + published++);
            run(10);
        }
        moveTo("c");
        serve("c", 5);
        command(RingCatalogCommands.retire("a", "b"));
        assertEndsInOrder();
    }

    @Test
    void withoutAnyConsumerTheMessagesMoveWhenTheWaitTimesOut() throws IOException {
        start(Map.of("x-ordered-timeout", 3_000), Map.of(), Map.of());
        publish(100);
        moveTo("c");
        command(RingCatalogCommands.retire("a", "b"));
        run(2_000);
        assertThat(obstacleOf("a")).contains("no consumer of the ring takes them");
        run(4_000);
        assertThat(isRetiring()).isFalse();
        assertThat(node.vhost().queue("c").port().figures().ready()).isEqualTo(published);
        assertThat(node.vhost().ringWaits().lostOrders(RING))
                .extracting(LostOrder::cause)
                .containsOnly(LostOrder.Cause.STALLED);
    }

    @Test
    void aStalledWaitIsAnObstacleAlthoughNewerMessagesAreRelayed() throws IOException {
        start(Map.of("x-ordered-timeout", 0), Map.of(), Map.of());
        moveTo("a");
        publisher.publish("old", "old 0");
        run(100);
        command(RingCatalogCommands.setWeights(List.of("a", "c"), queue -> 1));
        RingClient hanging = connect().consume("c", 1);
        command(RingCatalogCommands.retire("a"));
        run(200);
        assertThat(hanging.held()).containsExactly("old 0");

        serve("c", 5);
        for (int i = 0; i < 30; i++) {
            publish(KEYS);
            work(200, false);
        }
        assertThat(leaderOf("a").retirementProgress().moved()).isGreaterThan(100);
        assertThat(obstacleOf("a")).contains("none of them is being settled");

        hanging.ack();
        hanging.close();
        work(20_000, false);
        assertThat(isRetiring()).isFalse();
    }

    @Test
    void aPurgeDropsTheFetchedMessagesThatAreNotInFlight() throws IOException {
        start(Map.of("x-ordered-timeout", 0), Map.of(), Map.of());
        moveTo("a");
        publish(100);
        moveTo("c");
        serve("c", 1);
        command(RingCatalogCommands.retire("a"));
        run(500);

        var unused = new OperatorChannel(node.broker()).purge(node.vhost().queue("a"));
        run(500);
        work(5_000, false);

        assertThat(isRetiring()).isFalse();
        assertThat(processed)
                .as("the messages that were in flight, one for each key")
                .hasSize(KEYS);
    }

    @Test
    void theRulesOfItsOwnQueueApplyToARelayedMessage() throws IOException {
        start(
                Map.of(),
                Map.of(
                        "x-queue-type",
                        "quorum",
                        "x-delivery-limit",
                        1,
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        "e"),
                Map.of());
        List.of("rejected", "poison", "good").forEach(this::publish);
        moveTo("c");
        publish("newer");
        command(RingCatalogCommands.retire("a", "b"));
        RingClient consumer = consume("c");
        run(200);
        consumer.reject();
        for (int attempt = 0; attempt < 2; attempt++) {
            run(200);
            assertThat(consumer.held()).containsExactly("poison");
            consumer.requeue();
        }
        run(200);
        ack(consumer, "good");
        ack(consumer, "newer");
        assertThat(node.vhost().queue("e").port().figures().ready()).isEqualTo(2);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void allQueuesThatWaitShareTheBacklog(Map<String, Object> kind) throws IOException {
        start(Map.of(), kind, kind);
        bind("c");
        List.of("b", "c").forEach(queue -> serve(queue, 1));
        publish(600);
        work(8_000, false);
        // Queue d takes the place of a, so it gets all of its keys, and b and c wait for d.
        bind("d");
        serve("d", 1);
        command(RingCatalogCommands.retire("a"));
        run(200);
        assertThat(consumers)
                .allSatisfy((queue, consumer) ->
                        assertThat(consumer.held()).as(queue).hasSize(1));
        work(1_000, true);
        assertEndsInOrder();
    }

    @ParameterizedTest
    @ValueSource(strings = {"elastic", "quorum"})
    void onlyTheRelayedMessageThatCrashesWorkersReachesTheDeliveryLimit(String type) throws IOException {
        Map<String, Object> kind = Map.of(
                "x-queue-type",
                type,
                "x-delivery-limit",
                1,
                "x-delayed-retry-type",
                "all",
                "x-delayed-retry-min",
                100,
                "x-dead-letter-exchange",
                "",
                "x-dead-letter-routing-key",
                "e");
        start(Map.of(), kind, kind);
        moveTo("a");
        List.of("first", "second", "fatal", "third", "fourth").forEach(body -> publisher.publish(body, body));
        run(200);
        moveTo("c");
        command(RingCatalogCommands.retire("a"));
        RingClient worker = connect().consume("c", 100);
        int deaths = 0;
        for (int step = 0; step < 100 && deaths < 10; step++) {
            run(200);
            if (worker.held().contains("fatal")) {
                deaths++;
                worker.close();
                worker = connect().consume("c", 100);
            } else if (!worker.held().isEmpty()) {
                processed.add(worker.ack());
            }
        }
        assertThat(processed).containsExactlyInAnyOrder("first", "second", "third", "fourth");
        assertThat(deaths).isLessThanOrEqualTo(4);
        RingClient deadLetters = consume("e");
        run(200);
        ack(deadLetters, "fatal");
    }

    @Test
    void anOutageDeadLettersNoRelayedMessage() throws IOException {
        Map<String, Object> elastic = Map.of(
                "x-queue-type",
                "elastic",
                "x-delayed-retry-min",
                50,
                "x-delayed-retry-max",
                100,
                "x-dead-letter-exchange",
                "amq.fanout");
        start(Map.of(), elastic, elastic);
        moveTo("a");
        publish(100);
        moveTo("c");
        command(RingCatalogCommands.retire("a"));
        RingClient failing = connect().consume("c", 10);
        int attempts = 0;
        for (int step = 0; step < 1_000; step++) {
            run(20);
            for (; !failing.held().isEmpty(); attempts++) {
                failing.requeue();
            }
        }
        assertThat(attempts).isBetween(KEYS, 300);

        consumers.put("c", failing);
        assertEndsInOrder();
    }

    @Test
    void aRelayedMessageThatKeepsFailingIsListedAsStuckAndCanBeSkipped() throws IOException {
        start(Map.of(), Map.of(), Map.of());
        moveTo("a");
        List.of("poison", "good").forEach(body -> publisher.publish(body, body));
        run(200);
        moveTo("c");
        command(RingCatalogCommands.retire("a"));
        RingClient consumer = connect().consume("c", 1);
        for (int attempt = 0; attempt < 4; attempt++) {
            run(200);
            if (consumer.held().contains("good")) {
                consumer.ack();
            } else {
                consumer.requeue();
            }
        }
        run(200);
        assertThat(leaderOf("a").keys().figures().stuckKeys()).isOne();
        act("a", KeyOperations.Action.SKIP, "poison");
        consumer.requeue();
        run(5_000);
        assertThat(consumer.held()).isEmpty();
        assertThat(isRetiring()).isFalse();
        assertThat(node.vhost().ringWaits().lostOrders(RING)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRelayedMessagesOwnQueueDecidesWhetherARejectIsRetried(boolean retries) throws IOException {
        Map<String, Object> retrying = Map.of(
                "x-elastic", true, "x-on-reject", "retry", "x-delayed-retry-type", "all", "x-delayed-retry-min", 2_000);
        start(Map.of(), retries ? retrying : Map.of(), retries ? Map.of() : retrying);
        RingClient consumer = relay("first", "second");

        consumer.reject();
        run(1_000);
        if (retries) {
            assertThat(consumer.held()).isEmpty();
            run(3_000);
            assertThat(consumer.ack()).isEqualTo("first");
            run(1_000);
        }
        assertThat(consumer.held()).containsExactly("second");
    }

    @Test
    void aRelayedMessageIsSkippedOnlyInItsOwnQueue() throws IOException {
        start(Map.of(), Map.of("x-elastic", true), Map.of("x-elastic", true));
        relay("first");

        act("c", KeyOperations.Action.SKIP, "key");
        assertThat(leaderOf("c").figures().unacknowledged()).isOne();
        assertThat(leaderOf("a").figures().unacknowledged()).isOne();
        act("a", KeyOperations.Action.SKIP, "key");
        assertThat(leaderOf("a").figures().unacknowledged()).isZero();
    }

    /** Lets queue a retire with these messages of one key, and returns the consumer of c, which holds the first. */
    private RingClient relay(String... bodies) {
        moveTo("a");
        List.of(bodies).forEach(body -> publisher.publish("key", body));
        run(200);
        moveTo("c");
        command(RingCatalogCommands.retire("a"));
        RingClient consumer = connect().consume("c", 5);
        run(500);
        assertThat(consumer.held()).containsExactly(bodies[0]);
        return consumer;
    }

    @Test
    void theObstacleNamesAConsumerThatHangsAndClosingItKeepsTheOrder() throws IOException {
        start(Map.of(), Map.of(), Map.of());
        RingClient hung = connect().consume("a", 100);
        serve("b", 5);
        publish(100);
        bind("c");
        serve("c", 5);
        command(RingCatalogCommands.retire("a"));
        work(5_000, true);
        assertThat(obstacleOf("a")).contains("close the connection of a consumer that hangs");
        hung.close();
        assertEndsInOrder();
    }

    @Test
    void aCancelledRetirementReturnsItsMessagesToItsOwnConsumers() throws IOException {
        start(Map.of(), Map.of(), Map.of());
        publish(100);
        moveTo("c");
        serve("c", 1);
        command(RingCatalogCommands.retire("a", "b"));
        work(300, false);
        List.of("a", "b").forEach(queue -> command(new Command.CancelRetirement(VHOST, RING, queue)));
        List.of("a", "b").forEach(queue -> serve(queue, 1));
        assertEndsInOrder();
    }
}
