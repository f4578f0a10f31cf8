package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The queue a has no consumer, and retires from an ordered ring in which c waits for its messages. So it relays them to
 * the consumers of c.
 */
class BacklogRelayTest extends BacklogScenario {
    private static final String[] ALPHABET =
            IntStream.rangeClosed('a', 'z').mapToObj(Character::toString).toArray(String[]::new);

    private void start(String... bodies) throws IOException {
        declare(0, Map.of(), Map.of());
        publishAll(bodies);
    }

    /** Gives all keys to c, retires a, and returns a consumer of c. */
    private RingClient relay(int prefetch) {
        RingClient consumer = connect().consume("c", prefetch);
        retire();
        return consumer;
    }

    private void retire() {
        moveTo("c");
        command(RingCatalogCommands.retire("a"));
        run(300);
    }

    private void cancel() {
        command(new Command.CancelRetirement(VHOST, RING, "a"));
        run(200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneMessageOfEachKeyIsInFlightAndTheNextFollowsItsSettlement(boolean isPagedOut) throws IOException {
        start("x1", "x2", "y1", "x3");
        if (isPagedOut) {
            node.pageOut();
        }
        RingClient consumer = relay(0);
        assertThat(consumer.held()).containsExactly("x1", "y1");

        consumer.reject();
        run(200);
        assertThat(consumer.held()).containsExactly("y1", "x2");
        assertThat(progress().moved()).isOne();

        assertThat(ackAll(consumer)).containsExactly("y1", "x2", "x3");
        assertThat(consumer.redelivered).isEmpty();
        assertThat(retiredMessages()).isEqualTo(4);
        run(4_000);
        assertThat(progress()).as("the retirement has ended").isNull();
    }

    @Test
    void aRequeuedMessageComesAgainBeforeTheRestOfItsKey() throws IOException {
        start("x1", "x2");
        RingClient consumer = relay(0);

        consumer.requeue();

        assertThat(ackAll(consumer)).containsExactly("x1", "x2");
        assertThat(retiredMessages()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"300, 10, 256", "6, 1048576, 4"})
    void itHoldsALimitedPartOfTheBacklog(int messages, int bodyBytes, int held) throws IOException {
        start();
        String body = "x".repeat(bodyBytes);
        for (int i = 0; i < messages; i++) {
            publisher.publish("x", body);
            run(10);
        }
        RingClient consumer = relay(0);
        assertThat(figures("a").unacknowledged()).isEqualTo(held);

        consumer.ack();
        run(200);

        assertThat(figures("a").unacknowledged()).isEqualTo(held);
    }

    @Test
    void noMessageOvertakesOneThatAClientHasFetched() throws IOException {
        start("x1", "x2");
        RingClient getter = connect();
        getter.get("a");
        RingClient consumer = relay(0);
        assertThat(obstacle()).contains("not acknowledged");
        assertThat(consumer.held()).isEmpty();

        getter.requeue();

        assertThat(ackAll(consumer)).containsExactly("x1", "x2");
    }

    @Test
    void itFetchesNoMoreWhileNoConsumerTakesTheMessagesAndSendsThemAllOnceOneIsSettled() throws IOException {
        start("x1", "y1", "z1");
        retire();
        assertThat(obstacle()).contains("no consumer of the ring takes them");
        publisher.publish("", "a", "later", 0);
        run(10);
        assertThat(figures("a").ready()).isOne();

        RingClient consumer = connect().consume("c", 0);
        run(100);
        assertThat(consumer.held()).hasSize(1);
        consumer.ack();
        run(10);

        assertThat(consumer.held()).hasSize(3);
    }

    @Test
    void theQueuesThatWaitShareTheKeys() throws IOException {
        start(ALPHABET);
        RingClient ofC = connect().consume("c", 0);
        RingClient ofD = connect().consume("d", 0);

        command(RingCatalogCommands.setWeights(QUEUES, queue -> queue.equals("c") ? 1_000 : queue.equals("d") ? 1 : 0));
        command(RingCatalogCommands.retire("a"));
        run(300);

        assertThat(ofD.held()).hasSizeGreaterThan(5);
        assertThat(ofC.held())
                .hasSizeGreaterThan(5)
                .hasSize(ALPHABET.length - ofD.held().size());
    }

    @Test
    void theOtherQueuesTakeTheKeysOfOneWithoutAConsumer() throws IOException {
        start(ALPHABET);
        RingClient ofD = connect().consume("d", 0);

        command(RingCatalogCommands.setWeights(QUEUES, queue -> queue.equals("c") ? 1_000 : queue.equals("d") ? 1 : 0));
        command(RingCatalogCommands.retire("a"));
        run(300);

        assertThat(ofD.held()).containsExactlyInAnyOrder(ALPHABET);
    }

    @Test
    void aMessageThatExpiresBehindAnotherOfItsKeyIsDeadLettered() throws IOException {
        declare(0, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "e"), Map.of());
        publishAll("x1");
        publisher.publishWithTtl("x", "x2", 1_000);
        publishAll("x3");
        RingClient consumer = relay(0);
        run(1_000);

        assertThat(ackAll(consumer)).containsExactly("x1", "x3");
        assertThat(drain("e")).containsExactly("x2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatShutsDownOrIsDeclaredDownRelaysNoMore(boolean shutsDown) throws IOException {
        start("x1", "x2");
        RingClient consumer = relay(0);

        if (shutsDown) {
            var unused = node.broker().queues().stopForwarding();
        } else {
            declareDown();
        }

        assertThat(ackAll(consumer)).containsExactly("x1");
    }

    @Test
    void aCancelledRelayReturnsTheRestOfAKeyOnceItsMessageInFlightIsSettled() throws IOException {
        start("x1", "x2", "x3");
        RingClient consumer = relay(0);

        cancel();
        assertThat(drain("a")).isEmpty();

        assertThat(ackAll(consumer)).containsExactly("x1");
        assertThat(drain("a")).containsExactly("x2", "x3");
    }

    @Test
    void aCancelledRelayReturnsTheMessagesThatNoConsumerHasTaken() throws IOException {
        start("x1", "y1", "x2");
        retire();

        cancel();

        assertThat(drain("a")).containsExactly("x1", "y1", "x2");
    }

    @Test
    void whenTheWaitHasEndedItRelaysTheFetchedMessagesAndTheRestMoves() throws IOException {
        declare(1_000, Map.of(), Map.of());
        publishAll("x1", "x2");
        RingClient consumer = relay(0);
        run(3_000);
        assertThat(node.vhost().ringWaits().all()).isEmpty();
        publisher.publish("", "a", "later", 0);
        run(200);
        assertThat(figures("a").ready()).isOne();

        assertThat(ackAll(consumer)).containsExactly("x1", "x2", "later");
        assertThat(events(QueueEvent.RetirementEnded.class))
                .map(QueueEvent.RetirementEnded::moved)
                .containsExactly(3L);
        assertThat(consumer.redelivered).isEmpty();
    }

    @Test
    void aPurgeDropsAllFetchedMessagesThatNoConsumerHasTaken() throws IOException {
        start("x1", "y1", "x2");
        retire();

        assertThat(purge()).isEqualTo(3);
        run(4_000);

        assertThat(purgedMessages()).isEqualTo(3);
        assertThat(progress()).as("the retirement has ended").isNull();
        publisher.publish("", "a", "later", 0);
        assertThat(drain("a")).containsExactly("later");
    }

    @Test
    void aPurgeDropsAMessageInFlightOnlyIfNoConsumerTakesIt() throws IOException {
        start("x1", "a1", "x2", "a2");
        RingClient consumer = relay(1);
        assertThat(purge()).isEqualTo(2);
        publisher.publish("", "a", "a3", 0);
        run(6_000);
        assertThat(purgedMessages()).isEqualTo(3);

        assertThat(ackAll(consumer)).containsExactly("x1", "a3");
        run(4_000);
        assertThat(progress()).as("the retirement has ended").isNull();
    }

    @Test
    void aConsumerOfTheRetiringQueueTakesOverFromTheRelay() throws IOException {
        start("x1", "x2");
        retire();

        RingClient own = consume("a");
        assertThat(obstacle()).contains("its consumers have not settled them");
        cancel();

        assertThat(ackAll(own)).containsExactly("x1", "x2");
    }
}
