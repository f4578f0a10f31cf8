package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A follower returns with more queues than its leader compares at once. */
class ManyComparisonsTest extends ReplicationScenario {
    private static final List<String> QUEUES =
            IntStream.range(0, 600).mapToObj(i -> "q" + i).toList();

    private static long inSyncEverywhere(ClusteredNode node) {
        return QUEUES.stream()
                .filter(name ->
                        node.broker().vhost().queue(name).replicas().inSync().size() == 3)
                .count();
    }

    @Test
    void everyQueueGetsItsTurn() throws IOException {
        cluster.start(3, node -> {});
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

        faults.start(returning);
        cluster.run(20_000);

        assertThat(inSyncEverywhere(home)).isEqualTo(QUEUES.size());
    }
}
