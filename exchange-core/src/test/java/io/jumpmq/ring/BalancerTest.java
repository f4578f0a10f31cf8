package io.jumpmq.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@link Balancer} with fixed message counts. The tests with random traffic are in the module stats-tests.
 */
class BalancerTest {
    private static final int BUCKETS = 120;
    private static final Set<String> ALL = Set.of("a", "b", "c");

    /** Three members of equal weight. Bucket 0, whose load the tests vary, belongs to member "a". */
    private static final Assignment EVEN = Assignment.empty(BUCKETS)
            .edit()
            .join("a", 1, true)
            .join("b", 1, true)
            .join("c", 1, true)
            .apply();

    private static int[] round(int inFirstBucket) {
        int[] arrivals = new int[BUCKETS];
        Arrays.fill(arrivals, 1_000);
        arrivals[0] = inFirstBucket;
        return arrivals;
    }

    private static Traffic after(Traffic traffic, int rounds, int inFirstBucket) {
        return rounds == 0 ? traffic : after(traffic.plus(round(inFirstBucket)), rounds - 1, inFirstBucket);
    }

    private static Traffic steady(int inFirstBucket) {
        return after(Traffic.none(BUCKETS), 20, inFirstBucket);
    }

    private static Assignment settled(Assignment start, Traffic traffic, Set<String> working) {
        Assignment assignment = start;
        for (int round = 0; round < 30; round++) {
            Assignment before = assignment;
            assignment = Balancer.rebalance(before, traffic, working);
            assertThat(moves(before, assignment)).isLessThanOrEqualTo(8);
        }
        assertThat(Balancer.rebalance(assignment, traffic, working)).isSameAs(assignment);
        return assignment;
    }

    private static int moves(Assignment before, Assignment after) {
        return after.forEachMove(before, (bucket, from, to) -> {});
    }

    @Test
    void theOwnerOfABucketWithMoreThanAFairShareOfTheLoadOwnsNoOtherBucket() {
        Assignment after = settled(EVEN, steady(100_000), ALL);
        assertThat(after.bucketsOf(after.ownerOf(0))).isOne();
    }

    @Test
    void aHotBucketMovesToAMemberWhoseWeightMatchesItsLoad() {
        Traffic traffic = steady(100_000);
        Assignment after = settled(EVEN.join("c", 8, true), traffic, ALL);
        assertThat(after.ownerOf(0)).isEqualTo("c");
        assertThat(IntStream.range(0, BUCKETS)
                        .filter(bucket -> "c".equals(after.ownerOf(bucket)))
                        .mapToDouble(traffic::share)
                        .sum())
                .isBetween(0.78, 0.85);
    }

    @Test
    void aMemberExcludedFromBalancingNeitherGivesNorTakesBuckets() {
        assertThat(settled(EVEN, steady(100_000), Set.of("a", "b")).bucketsOf("c"))
                .isEqualTo(40);
        assertThat(settled(EVEN, steady(100_000), Set.of("b", "c"))).isSameAs(EVEN);
        assertThat(settled(EVEN, steady(100_000), Set.of())).isSameAs(EVEN);
    }

    @Test
    void aSingleBurstOfMessagesMovesNoBucket() {
        assertThat(settled(EVEN, Traffic.none(BUCKETS).plus(round(900_000)), ALL))
                .isSameAs(EVEN);
        assertThat(settled(EVEN, steady(1_000).plus(round(900_000)), ALL)).isSameAs(EVEN);
    }

    @Test
    void theLoadEstimateFollowsAKeyThatTurnsHotOrColdWithinThreeMeasurements() {
        assertThat(after(steady(0), 3, 119_000).share(0)).isCloseTo(0.5, within(0.001));
        assertThat(after(steady(119_000), 3, 0).share(0)).isZero();
        Traffic warmer = after(steady(0), 3, 5_000);
        assertThat(IntStream.range(0, BUCKETS).mapToDouble(warmer::share).sum()).isCloseTo(1, within(0.001));
    }

    @Test
    void theBalancersMovesSurviveEncodingAndARollingRestartOfMembersAndCanBeUndone() {
        Assignment balanced = settled(EVEN, steady(100_000), ALL);
        Assignment restarted = Assignment.decode(balanced.encode());
        assertThat(restarted).isEqualTo(balanced);
        for (String id : ALL) {
            restarted = restarted.leave(id, 1);
            assertThat(restarted.bucketsOf(id)).isZero();
            restarted = restarted.join(id, 1, true);
        }
        assertThat(moves(balanced, restarted)).isZero();
        assertThat(moves(EVEN, restarted.withoutOverrides())).isZero();
    }

    @Test
    void afterBalancingAMembershipChangeMovesOnlyThatMembersBuckets() {
        Assignment balanced = settled(EVEN, steady(100_000), ALL);
        Assignment joined = balanced.join("d", 1, false);
        assertThat(moves(balanced, joined)).isEqualTo(joined.bucketsOf("d")).isEqualTo(30);
        assertThat(moves(balanced, balanced.edit().forget("a").apply())).isEqualTo(balanced.bucketsOf("a"));
    }

    @Test
    void invalidInputIsRefused() {
        byte[] bytes = settled(EVEN, steady(100_000), ALL).encode();
        bytes[bytes.length - 1] = 4;
        assertThatThrownBy(() -> Assignment.decode(bytes)).hasMessageContaining("unknown member");
        assertThatThrownBy(() -> Balancer.rebalance(EVEN, Traffic.none(16), ALL))
                .hasMessageContaining("16 buckets");
        assertThatThrownBy(() -> steady(-1)).hasMessageContaining("-1 messages");
    }
}
