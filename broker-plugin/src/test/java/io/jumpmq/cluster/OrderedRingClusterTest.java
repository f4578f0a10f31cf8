package io.jumpmq.cluster;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An ordered ring whose keys move from queue a, on the node {@code leader}, to queue b on another. */
class OrderedRingClusterTest extends ReplicationScenario {
    private static final List<String> QUEUES = List.of("a", "b");
    private static final long TIMEOUT_MILLIS = 10_000;

    private final List<RingClient> clients = new ArrayList<>();

    /** The catalog's leader. A node that is cut off from it has an outdated catalog. */
    private ClusteredNode stable;

    private ClusteredNode third;

    private void start(String type) throws IOException {
        cluster.start(3, node -> {});
        stable = cluster.nodes().get(0);
        leader = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        cluster.command(stable, RingCatalogCommands.declareRing(stable.broker(), TIMEOUT_MILLIS));
        cluster.command(leader, RingCatalogCommands.declareQueue(leader.broker(), "a", Map.of("x-queue-type", type)));
        cluster.command(stable, RingCatalogCommands.declareQueue(stable.broker(), "b", Map.of()));
        cluster.command(stable, RingCatalogCommands.moveTo(QUEUES, "a"));
        run(500);
    }

    private RingClient connect(ClusteredNode node) {
        // Connection numbers that are multiples of 6 put all clients on the first loop.
        RingClient client = new RingClient(node.broker(), 6 * (clients.size() + 1));
        clients.add(client);
        return client;
    }

    private void run(long millis) {
        cluster.run(millis);
        clients.forEach(RingClient::listen);
    }

    private void moveToB() {
        var unused = cluster.ask(stable, RingCatalogCommands.moveTo(QUEUES, "b"));
        cluster.await(
                "the change", 1_000, () -> stable.broker().vhost().queue("a").epoch() > 0);
        run(200);
    }

    @Test
    void aNodeWithAnOutdatedRingReroutesItsPublishesAndDelaysNoOtherExchange() throws IOException {
        start("classic");
        RingClient consumer = connect(stable).consume("b", 0);
        RingClient publisher = connect(third);
        faults.cut(stable, third);
        moveToB();
        publisher.publish("key", "1");
        run(200);
        publisher.publish("key", "2");
        publisher.publish("", "a", "direct", 0);
        run(200);
        assertThat(publisher.confirmed.values()).containsExactly("direct");
        faults.healNetwork();
        run(3_000);
        assertThat(consumer.held()).containsExactly("1", "2");
    }

    @Test
    void aGetDoesNotOvertakeItsConnectionsPublishThatWaitsForARoute() throws IOException {
        start("classic");
        cluster.command(leader, RingCatalogCommands.declareQueue(leader.broker(), "c", Map.of()));
        RingClient client = connect(third);
        faults.cut(stable, third);
        var unused = cluster.ask(stable, RingCatalogCommands.moveTo(List.of("a", "c"), "c"));
        run(500);
        client.publish("key", "1");
        run(200);

        client.get("c");
        run(200);
        faults.healNetwork();
        run(3_000);

        assertThat(client.held()).containsExactly("1");
    }

    @ParameterizedTest(name = "the first queue deduplicates by another header: {0}")
    @ValueSource(booleans = {false, true})
    void aConsumersCopyThatIsReroutedToADeduplicatingQueueIsNotDiscarded(boolean firstDeduplicates) throws IOException {
        start("classic");
        if (firstDeduplicates) {
            Map<String, Object> other = Map.of("deduplication-window", 600_000, "deduplication-header", "other");
            cluster.command(
                    stable, new Command.SetPolicy(VHOST, Policy.of("o", "^a$", Policy.Target.QUEUES, 0, other, false)));
        }
        Map<String, Object> window = Map.of("deduplication-window", 600_000);
        cluster.command(
                stable, new Command.SetPolicy(VHOST, Policy.of("p", "^b$", Policy.Target.QUEUES, 0, window, false)));
        cluster.command(stable, RingCatalogCommands.moveTo(QUEUES, "b"));
        RingClient consumer = connect(third).consume("b", 0);
        consumer.publishWithId("key", "id");
        run(2_000);
        cluster.command(stable, RingCatalogCommands.moveTo(QUEUES, "a"));
        run(500);
        assertThat(consumer.held()).containsExactly("id");

        faults.cut(stable, third);
        moveToB();
        consumer.publishWithId("key", "id");
        run(200);
        faults.healNetwork();
        run(3_000);

        assertThat(consumer.confirmed).hasSize(2);
        consumer.ack();
        run(3_000);
        assertThat(consumer.held()).containsExactly("id");
    }

    @Test
    void aRefusedPublishIsReroutedAfterAFailoverAlthoughALaterOneWasAccepted() throws IOException {
        start("quorum");
        RingClient consumer = connect(stable).consume("b", 0);
        RingClient publisher = connect(third);
        publisher.publish("", "a", "first", 0);
        RingClient losing = connect(stable).consume("a", 1);
        run(300);
        losing.ack();
        faults.cut(stable, third);
        moveToB();
        faults.cut(leader, third);
        publisher.publish("key", "refused");
        publisher.publish("", "a", "taken", 0);
        run(100);
        faults.crash(leader);
        faults.healNetwork();
        run(8_000);
        assertThat(publisher.confirmed).hasSize(3);
        assertThat(consumer.held()).containsExactly("refused");
    }

    /** Lets the third node publish to queue a while no answer reaches it. Returns the consumer of a. */
    private RingClient publishUnanswered(RingClient publisher, Runnable publish) {
        RingClient losing = connect(stable).consume("a", 0);
        publisher.publish("key", "first");
        run(300);
        losing.ack();
        faults.cut(stable, third);
        faults.cut(leader, third);
        publish.run();
        run(100);
        return losing;
    }

    @ParameterizedTest(name = "ring changes: {0}, leader fails: {1}")
    @CsvSource({"false, true", "true, true", "true, false"})
    void aConsumedPublishThatItsNodeResendsIsNotDeliveredAgain(boolean changes, boolean fails) throws IOException {
        start("quorum");
        RingClient gaining = connect(stable).consume("b", 0);
        RingClient publisher = connect(third);
        RingClient losing = publishUnanswered(publisher, () -> publisher.publish("key", "once"));
        assertThat(losing.ack()).isEqualTo("once");
        run(100);
        if (changes) {
            moveToB();
        }
        loseAnswers(fails);

        assertThat(publisher.confirmed.values()).containsExactly("first", "once");
        assertThat(losing.held()).isEmpty();
        assertThat(gaining.held()).isEmpty();
    }

    /** Breaks the third node's lanes, so that the answers in them are lost and it resends. */
    private void loseAnswers(boolean leaderFails) {
        if (leaderFails) {
            // Wait until the third node has left the in-sync set, so that it cannot become the next leader.
            cluster.await(
                    "the third node's removal",
                    () -> !stable.broker()
                            .vhost()
                            .queue("a")
                            .replicas()
                            .inSync()
                            .contains(third.id()));
            run(200);
            faults.crash(leader);
        }
        faults.breakLanes(leader, third);
        faults.healNetwork();
        run(8_000);
    }

    @ParameterizedTest(name = "leader fails: {0}")
    @ValueSource(booleans = {false, true})
    void aResendReroutesTheRefusedPublishAndDuplicatesNoConsumedOne(boolean fails) throws IOException {
        start("quorum");
        RingClient gaining = connect(stable).consume("b", 0);
        RingClient publisher = connect(third);
        RingClient losing = publishUnanswered(publisher, () -> publisher.publish("key", "before"));
        moveToB();
        publisher.publish("key", "refused");
        publisher.publish("", "a", "after", 0);
        run(100);
        assertThat(List.of(losing.ack(), losing.ack())).containsExactly("before", "after");
        run(100);
        loseAnswers(fails);

        assertThat(publisher.confirmed).hasSize(4);
        assertThat(losing.held()).isEmpty();
        assertThat(gaining.held()).containsExactly("refused");
    }

    @Test
    void aResentDuplicateIsNotRoutedToAQueueThatLacksItsId() throws IOException {
        start("quorum");
        Map<String, Object> window = Map.of("deduplication-window", 600_000);
        cluster.command(
                stable, new Command.SetPolicy(VHOST, Policy.of("p", "", Policy.Target.QUEUES, 0, window, false)));
        RingClient gaining = connect(stable).consume("b", 0);
        RingClient publisher = connect(third);
        connect(stable).publishWithId("key", "id");
        RingClient losing = publishUnanswered(publisher, () -> publisher.publishWithId("key", "id"));
        losing.ack();
        moveToB();
        loseAnswers(true);

        assertThat(publisher.confirmed).hasSize(2);
        assertThat(gaining.held()).isEmpty();
    }

    @Test
    void aPublishThatOnlyTheFailedLeaderHadIsFlaggedRedeliveredInItsNewQueue() throws IOException {
        start("quorum");
        RingClient gaining = connect(stable).consume("b", 0);
        RingClient publisher = connect(third);
        publishUnanswered(publisher, () -> {
            faults.cut(leader, stable);
            publisher.publish("key", "unsafe");
        });
        var unused = cluster.ask(stable, RingCatalogCommands.moveTo(QUEUES, "b"));
        faults.crash(leader);
        faults.breakLanes(leader, stable);
        faults.breakLanes(leader, third);
        faults.healNetwork();
        run(8_000);

        assertThat(gaining.redelivered).containsExactly("unsafe");
    }

    @Test
    void theRingWaitForAQueueThatIsDownTimesOut() throws IOException {
        start("classic");
        List<QueueEvent> events = new ArrayList<>();
        stable.broker().broker().queues().reportTo((queue, event) -> events.add(event));
        RingClient consumer = connect(stable).consume("b", 0);
        faults.crash(leader);
        moveToB();
        connect(third).publish("key", "new");
        run(TIMEOUT_MILLIS - 1_000);
        assertThat(consumer.held()).isEmpty();
        run(2_000);
        assertThat(consumer.held()).containsExactly("new");
        assertThat(events).containsExactly(new QueueEvent.WaitTimedOut(RingClient.RING, "a", TIMEOUT_MILLIS, true));
    }
}
