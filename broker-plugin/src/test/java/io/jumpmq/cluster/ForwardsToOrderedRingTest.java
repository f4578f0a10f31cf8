package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters and delayed messages keep their order while an ordered ring moves their key from queue a to queue b. */
class ForwardsToOrderedRingTest extends ReplicationScenario {
    private static final List<String> QUEUES = List.of("a", "b");
    private static final String INLET = "inlet";

    /** The catalog's leader, which also has queue b. The node {@code leader} has queue a. */
    private ClusteredNode stable;

    /** The node that forwards the messages to the ring. */
    private ClusteredNode source;

    private RingClient publisher;
    private RingClient losing;
    private RingClient gaining;

    private void start(boolean isDelayed) throws IOException {
        cluster.start(3, node -> {});
        stable = cluster.nodes().get(0);
        leader = cluster.nodes().get(1);
        source = cluster.nodes().get(2);
        cluster.command(stable, RingCatalogCommands.declareRing(stable.broker(), 0));
        cluster.command(leader, RingCatalogCommands.declareQueue(leader.broker(), "a", Map.of()));
        cluster.command(stable, RingCatalogCommands.declareQueue(stable.broker(), "b", Map.of()));
        cluster.command(stable, RingCatalogCommands.moveTo(QUEUES, "a"));
        if (isDelayed) {
            FieldTable arguments = FieldTable.of(Map.of("x-delayed-type", "fanout"));
            cluster.command(
                    source,
                    new Command.DeclareExchange(
                            VHOST,
                            INLET,
                            "x-delayed-message",
                            true,
                            false,
                            false,
                            arguments,
                            source.broker().broker().operator()));
            cluster.command(
                    source, RingCatalogCommands.bind(source.broker(), INLET, DestinationKind.EXCHANGE, RING, ""));
        } else {
            Map<String, Object> expiring = Map.of("x-message-ttl", 10, "x-dead-letter-exchange", RING);
            cluster.command(source, RingCatalogCommands.declareExchange(source.broker(), INLET, "fanout"));
            cluster.command(source, RingCatalogCommands.declareQueue(source.broker(), "wait", expiring));
            cluster.command(
                    source, RingCatalogCommands.bind(source.broker(), INLET, DestinationKind.QUEUE, "wait", ""));
        }
        cluster.run(500);
        publisher = new RingClient(source.broker(), 6);
        losing = new RingClient(leader.broker(), 12).consume("a", 0);
        gaining = new RingClient(stable.broker(), 18).consume("b", 0);
        forward("0");
        assertThat(losing.ack()).isEqualTo("0");
    }

    private void run(long millis) {
        cluster.run(millis);
        List.of(publisher, losing, gaining).forEach(RingClient::listen);
    }

    private void forward(String body) {
        publisher.publishWithHeaders(INLET, "key", body, Map.of("x-delay", 10));
        run(200);
    }

    private void moveToB() {
        var unused = cluster.ask(stable, RingCatalogCommands.moveTo(QUEUES, "b"));
        cluster.await(
                "the change", 1_000, () -> leader.broker().vhost().queue("a").epoch() > 0);
        run(200);
    }

    @ParameterizedTest(name = "delayed: {0}")
    @ValueSource(booleans = {false, true})
    void aMessageInFlightToTheOldQueueIsNotOvertaken(boolean isDelayed) throws IOException {
        start(isDelayed);
        faults.cut(source, leader);
        forward("1");
        moveToB();
        forward("2");
        faults.healNetwork();
        run(5_000);

        assertThat(gaining.held()).containsExactly("1", "2");
        assertThat(losing.held()).isEmpty();
    }

    @ParameterizedTest(name = "delayed: {0}")
    @ValueSource(booleans = {false, true})
    void aNodeWithAnOutdatedRingRoutesItsMessageAgain(boolean isDelayed) throws IOException {
        start(isDelayed);
        faults.cut(stable, source);
        moveToB();
        forward("1");
        faults.healNetwork();
        run(5_000);
        forward("2");

        assertThat(gaining.held()).containsExactly("1", "2");
        assertThat(losing.held()).isEmpty();
    }
}
