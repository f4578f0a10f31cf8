package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.store.SimulatedStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A follower returns with more queues than its leader compares at once. */
class ManyComparisonsTest extends ReplicationScenario {
    private static final int LIMIT = 3;
    private static final List<String> QUEUES =
            IntStream.range(0, 20).mapToObj(i -> "q" + i).toList();

    private static long inSyncEverywhere(ClusteredNode node) {
        return QUEUES.stream()
                .filter(name ->
                        node.broker().vhost().queue(name).replicas().inSync().size() == 3)
                .count();
    }

    private static long catchingUp(ClusteredNode node) {
        ReplicationStatus status = node.broker().broker().queues().placement().replication();
        return QUEUES.stream()
                .flatMap(name -> status.followers(node.broker().vhost().queue(name)).stream())
                .filter(follower -> follower.state() == ReplicationStatus.State.CATCHING_UP)
                .count();
    }

    @Test
    void theLimitHoldsAndEveryQueueGetsItsTurn() throws IOException {
        cluster.start(3, node -> {
            node.loops(1); // Each pair of loops has its own lane.
            node.limits(new TransferLimits(8, 1 << 16, 1 << 16, 1 << 20, 1 << 16, LIMIT), SimulatedStore.SEGMENT);
        });
        ClusteredNode home = cluster.nodes().get(0);
        ClusteredNode returning = cluster.nodes().get(2);
        Map<String, Object> quorum = Map.of("x-queue-type", "quorum");
        cluster.await(
                "the declarations",
                CompletableFuture.allOf(QUEUES.stream()
                        .map(name -> cluster.ask(home, RingCatalogCommands.declareQueue(home.broker(), name, quorum)))
                        .toArray(CompletableFuture<?>[]::new))::isDone);
        faults.crash(returning);
        cluster.await("the follower out of sync", () -> inSyncEverywhere(home) == 0);

        home.store().holdReads(true);
        faults.start(returning);
        cluster.await("the first comparison", () -> catchingUp(home) > 0);
        cluster.run(1_000);
        assertThat(catchingUp(home)).isEqualTo(LIMIT);

        home.store().holdReads(false);
        cluster.run(20_000);

        assertThat(inSyncEverywhere(home)).isEqualTo(QUEUES.size());
    }
}
