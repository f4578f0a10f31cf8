package io.jumpmq.management.api.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.management.api.cluster.LeaderBalance.Lead;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaderBalanceTest {
    private static final List<String> ALL = List.of("a", "b", "c");

    @Test
    void spreadsTheQueuesThatOneNodeLeadsWithTheFewestTransfers() {
        Map<Integer, String> plan = LeaderBalance.plan(IntStream.range(0, 9)
                .mapToObj(queue -> new Lead<>(queue, "a", ALL))
                .toList());
        assertThat(plan.values()).containsExactlyInAnyOrder("b", "b", "b", "c", "c", "c");
    }

    @Test
    void noLeaderMovesIfTheNodesDifferByAtMostOneQueue() {
        assertThat(LeaderBalance.plan(List.of(new Lead<>(1, "a", ALL), new Lead<>(2, "b", ALL))))
                .isEmpty();
    }

    @Test
    void aLeaderMovesOnlyToAnEligibleNodeAndImmovableQueuesCountTowardsANodesLoad() {
        assertThat(LeaderBalance.plan(
                        List.of(new Lead<>(1, "a", List.<String>of()), new Lead<>(2, "a", List.of("a", "c")))))
                .isEqualTo(Map.of(2, "c"));
    }
}
