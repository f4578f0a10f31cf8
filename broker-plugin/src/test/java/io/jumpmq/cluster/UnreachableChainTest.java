package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node is lost permanently, and a key of an ordered ring moves through all of its queues to a queue of another node.
 */
class UnreachableChainTest {
    private static final List<String> QUEUES = List.of("a", "b", "c", "d", "healthy");
    private static final long TIMEOUT_MILLIS = 3_000;

    private final EventCounts counts = new EventCounts();
    private final ReplicatedCluster cluster =
            new ReplicatedCluster(new SplittableRandom(1), new ConfirmLedger(counts), counts, step -> {});

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRingWaitsForAllUnreachableQueuesEndAfterOneTimeout(boolean isSecondDeleted) throws IOException {
        cluster.start(3, node -> {});
        ClusteredNode alive = cluster.nodes().get(0);
        ClusteredNode dead = cluster.nodes().get(2);
        cluster.command(alive, RingCatalogCommands.declareRing(alive.broker(), TIMEOUT_MILLIS));
        for (String queue : QUEUES) {
            ClusteredNode home = queue.equals("healthy") || (isSecondDeleted && queue.equals("b")) ? alive : dead;
            cluster.command(home, RingCatalogCommands.declareQueue(home.broker(), queue, Map.of()));
        }
        cluster.command(alive, RingCatalogCommands.moveTo(QUEUES, "a"));
        cluster.faults.isolate(dead);
        cluster.run(10_000);

        QUEUES.forEach(queue -> cluster.command(alive, RingCatalogCommands.moveTo(QUEUES, queue)));
        if (isSecondDeleted) {
            cluster.command(
                    alive,
                    new Command.DeleteQueue(
                            VHOST, "b", alive.broker().vhost().queue("b").id()));
        }
        RingClient client = new RingClient(alive.broker(), 1).consume("healthy", 1);
        client.publish("key", "new");

        cluster.run(TIMEOUT_MILLIS / 2);
        client.listen();
        assertThat(client.held()).isEmpty();
        cluster.await("the healthy queue delivers", TIMEOUT_MILLIS / 2 + 1_000, () -> {
            client.listen();
            return !client.held().isEmpty();
        });
        assertThat(alive.broker().vhost().ringWaits().lostOrders(RING))
                .extracting(LostOrder::cause)
                .contains(LostOrder.Cause.UNREACHABLE);
    }
}
