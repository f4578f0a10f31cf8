package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.heap.HeapGuard;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The memory that a node counts in advance for the queues of a node that fails. */
class FailoverMemoryTest {
    private final ReplicatedCatalog cluster = new ReplicatedCatalog(3);

    private long failoverBytesOf(int number) {
        MemoryBudget memory = new MemoryBudget(1 << 20, 1 << 20, () -> {});
        return new HeapGuard(cluster.catalog, node(number), memory).census().failoverBytes();
    }

    @BeforeEach
    void declareQueues() {
        Map<String, String> local = Map.of("x-queue-leader-locator", "client-local");
        cluster.quorum("a", 1, local);
        cluster.quorum("b", 1, local);
        cluster.quorum("c", 2, local);
    }

    @Test
    void eachFollowerCountsAllQueuesOfTheNodeThatLeadsMost() {
        assertThat(failoverBytesOf(1)).isEqualTo(13_000);
        assertThat(failoverBytesOf(2)).isEqualTo(26_000);
        assertThat(failoverBytesOf(3)).isEqualTo(26_000);
    }

    @Test
    void nothingIsReservedForAFailureThatWouldLeaveNoQuorum() {
        cluster.down(3);

        assertThat(failoverBytesOf(1)).isZero();
        assertThat(failoverBytesOf(2)).isZero();
    }
}
