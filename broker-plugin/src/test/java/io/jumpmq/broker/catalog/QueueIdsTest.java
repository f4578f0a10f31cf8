package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.decision.Decisions;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueIdsTest {
    /**
     * Declares one work queue per loop, each followed by {@code companions} other queues. Returns how many loops got a
     * work queue.
     */
    private static long busyLoops(int loops, int companions, IntFunction<String> names) {
        CatalogUnderTest catalog = new CatalogUnderTest();
        for (int shard = 0; shard < loops; shard++) {
            catalog.queue(names.apply(shard), Map.of());
            for (int companion = 0; companion < companions; companion++) {
                catalog.queue(names.apply(shard) + ".retry-" + companion, Map.of());
            }
        }
        return IntStream.range(0, loops)
                .mapToLong(shard ->
                        catalog.vhost().requireQueue(names.apply(shard)).id() % loops)
                .distinct()
                .count();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 6, 8, 10, 12, 14, 16, 24, 32, 64})
    void numberedQueuesSpreadOverAllLoops(int loops) {
        for (int companions = 0; companions < 16; companions++) {
            assertThat(busyLoops(loops, companions, shard -> "work-" + shard))
                    .as("with %d companions", companions)
                    .isEqualTo(loops);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 7})
    void queuesWithoutNumbersSpreadOverAtLeastHalfOfTheLoops(int companions) {
        assertThat(busyLoops(16, companions, shard -> "work-" + (char) ('a' + shard)))
                .isGreaterThanOrEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"4, 3", "5, 20162"})
    void idsStayConsecutiveUntilAllNodesAreUpgraded(int version, long id) {
        ReplicatedCatalog cluster = new ReplicatedCatalog(3, version);
        List.of("work-0", "dead-0", "work-1").forEach(name -> cluster.quorum(name, 1));

        assertThat(cluster.queue("work-1").id()).isEqualTo(id);
    }

    @Test
    void aNodeThatStartsFromASnapshotChoosesTheSameId() {
        ReplicatedCatalog cluster = new ReplicatedCatalog(3, CatalogFeature.SPREAD_QUEUE_IDS.version());
        List.of("work-0", "dead-0", "work-1", "dead-1").forEach(name -> cluster.classic(name, 1));
        cluster.catalog.apply(new Change.QueueDeleted(ReplicatedCatalog.V, "work-1"));
        Catalog restored = ReplicatedCatalog.empty(CatalogObserver.NONE);
        restored.applyAll(cluster.catalog.snapshot());
        Command next = cluster.declaration("work-2", 1, Map.of());

        assertThat(Decisions.decide(restored, next)).isEqualTo(Decisions.decide(cluster.catalog, next));
    }
}
