package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.heap.HeapLevel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The memory that a node counts in advance for the queues of a node that fails. */
class FailoverMemoryTest {
    private final ReplicatedCatalog cluster = new ReplicatedCatalog(3);

    private HeapGuard guardOf(int number) {
        return new HeapGuard(cluster.catalog, node(number), new MemoryBudget(1 << 20, 1 << 20, () -> {}));
    }

    private long failoverBytesOf(int number) {
        return guardOf(number).census().failoverBytes();
    }

    /** Imports quorum queues through a nearly empty node with a heap of 256 MB, after the given commands. */
    private void admitImport(int count, Map<String, String> more, Command... first) {
        Map<String, String> arguments = new HashMap<>(more);
        arguments.put("x-queue-type", "quorum");
        List<Command> commands = new ArrayList<>(List.of(first));
        for (int i = 0; i < count; i++) {
            commands.add(cluster.declaration("q" + i, 1, arguments));
        }
        HeapGuard guard = guardOf(1);
        guard.report(new HeapGuard.Usage(HeapLevel.NORMAL, 12 << 20, 0, 243 << 20));
        guard.admit(commands, "guest", true);
    }

    @Test
    void anImportMustFitAfterAChangeOfLeader() {
        admitImport(10_000, Map.of());

        assertThatThrownBy(() -> admitImport(12_500, Map.of())).hasMessageContaining("the 12,500 new objects");
    }

    @Test
    void anImportWithSpreadLeadersCountsOnlyTheSharesOfTwoNodes() {
        Map<String, String> balanced = Map.of("x-queue-leader-locator", "balanced");
        admitImport(14_000, balanced);
        Policy policy = Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of("queue-leader-locator", "balanced"), false);
        admitImport(14_000, Map.of(), new Command.SetPolicy(ReplicatedCatalog.V, policy));

        assertThatThrownBy(() -> admitImport(16_000, balanced)).hasMessageContaining("the 16,000 new objects");
        cluster.down(3);
        assertThatThrownBy(() -> admitImport(14_000, balanced)).hasMessageContaining("the 14,000 new objects");
    }

    @BeforeEach
    void declareQueues() {
        Map<String, String> local = Map.of("x-queue-leader-locator", "client-local");
        cluster.quorum("a", 1, local);
        cluster.quorum("b", 1, local);
        cluster.quorum("c", 2, local);
    }

    @Test
    void eachNodeCountsAllQueuesOfTheNodeThatLeadsMostAndItsOwnRestart() {
        assertThat(failoverBytesOf(1)).isEqualTo(15_000 + 2 * 4_000);
        assertThat(failoverBytesOf(2)).isEqualTo(30_000 + 4_000);
        assertThat(failoverBytesOf(3)).isEqualTo(30_000);
    }

    @Test
    void nothingIsReservedForAFailureThatWouldLeaveNoQuorum() {
        cluster.down(3);

        assertThat(failoverBytesOf(1)).isZero();
        assertThat(failoverBytesOf(2)).isZero();
    }
}
