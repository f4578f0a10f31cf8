package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Whole brokers whose log entries are so large that each one causes a snapshot. */
class SnapshotBySizeTest {
    /**
     * With this many commits per snapshot, the log keeps its last 15 entries after a snapshot, and 900 kB of entries
     * cause a snapshot ahead of schedule.
     */
    private static final int COMMITS_PER_SNAPSHOT = 150;

    private static final int LARGE_BYTES = 950 << 10;

    private final ClusterOfBrokers cluster =
            new ClusterOfBrokers(new SplittableRandom(1), Flaw.none(), COMMITS_PER_SNAPSHOT);

    @Test
    void nodeJoinsALeaderThatTookASnapshotSoonAfterItRestoredOne() throws IOException {
        ClusteredNode first = cluster.addThree();
        ClusteredNode second = cluster.nodes().get(1);
        appendLargeEntry(first);
        second.crash();
        cluster.start(second);
        cluster.await("the second node's start", 20_000, second::hasBegun);
        appendLargeEntry(first);
        await(first.cluster().transferLeadership(second.id()));
        cluster.await("the second node's election", 20_000, () -> cluster.leader() == second);

        ClusteredNode fourth = cluster.add();
        cluster.await("the fourth node's start", 45_000, fourth::hasBegun);
        cluster.run(2_000);
        assertThat(cluster.leader()).isSameAs(second);
        assertThat(ClusterOfBrokers.content(fourth)).isEqualTo(ClusterOfBrokers.content(second));
    }

    @Test
    void aNodeCatchesUpAfterTheLeaderHasDroppedTheLargeEntriesThatItMissed() throws IOException {
        ClusteredNode first = cluster.addThree();
        ClusteredNode second = cluster.nodes().get(1);
        second.crash();
        for (int i = 0; i < 3; i++) {
            appendLargeEntry(first);
        }
        await(first.broker().broker().commands().administer(List.of(new Command.SetGlobalParameter("last", "1"))));

        cluster.start(second);
        cluster.await("the second node's start", 45_000, second::hasBegun);
        cluster.run(2_000);

        assertThat(ClusterOfBrokers.content(second)).isEqualTo(ClusterOfBrokers.content(first));
    }

    private void appendLargeEntry(ClusteredNode node) {
        await(node.broker()
                .broker()
                .commands()
                .administer(List.of(
                        new Command.SetGlobalParameter("large", "x".repeat(LARGE_BYTES)),
                        new Command.ClearGlobalParameter("large"))));
    }

    private void await(CompletableFuture<?> answer) {
        cluster.await("an answer", 20_000, answer::isDone);
        answer.join();
    }
}
