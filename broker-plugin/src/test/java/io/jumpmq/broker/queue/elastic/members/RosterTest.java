package io.jumpmq.broker.queue.elastic.members;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Traffic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** When an elastic queue's buckets change their owners, and when the assignment is saved for the next leader. */
class RosterTest {
    private static final int BUCKETS = 64;
    private static final long GRACE_MILLIS = 3_000;
    private static final long TTL_MILLIS = 60_000;

    private final List<byte[]> tables = new ArrayList<>();
    private final List<QueueEvent> events = new ArrayList<>();
    private final Roster roster = new Roster(settings(Balance.AUTO, GRACE_MILLIS, Map.of()), tables::add, events::add);

    private static ElasticSettings settings(Balance balance, long graceMillis, Map<String, Integer> weights) {
        return new ElasticSettings(BUCKETS, null, null, PER_KEY, graceMillis, TTL_MILLIS, weights, balance);
    }

    private void connect(String... ids) {
        Stream.of(ids).forEach(id -> roster.connect(id, new MemberOptions(id, 1, 0)));
        roster.review(0);
    }

    private int bucketsOf(String id) {
        return roster.assignment().bucketsOf(id);
    }

    private int moveOneBucket(String from, String to) {
        int bucket = IntStream.range(0, BUCKETS)
                .filter(each -> from.equals(roster.assignment().ownerOf(each)))
                .findFirst()
                .orElseThrow();
        roster.move(Map.of(bucket, to));
        roster.review(0);
        return bucket;
    }

    @Test
    void changesTakeEffectTogetherAtTheNextReview() {
        roster.connect("a", new MemberOptions("a", 1, 0));
        roster.connect("b", new MemberOptions("b", 3, 0));
        assertThat(roster.nextDeadline()).isLessThanOrEqualTo(0);
        assertThat(roster.hasPendingChange()).isTrue();

        assertThat(roster.review(0)).isTrue();

        assertThat(List.of(bucketsOf("a"), bucketsOf("b"))).containsExactly(16, 48);
        assertThat(roster.review(0)).isFalse();
        assertThat(events).hasSize(1);
        assertThat(roster.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theJoinsOfALargeFleetShareFewReassignments() {
        List<QueueEvent> reassignments = new ArrayList<>();
        Roster large = new Roster(ElasticSettings.DEFAULT, table -> {}, reassignments::add);

        for (int millis = 0; millis < 1_500; millis++) {
            if (millis < 1_000) {
                large.connect("m" + millis, MemberOptions.DEFAULT);
            }
            large.review(millis);
        }

        assertThat(reassignments).hasSizeBetween(24, 60);
        assertThat(large.assignment().members()).hasSize(1_000);
        assertThat(large.hasPendingChange()).isFalse();
    }

    @Test
    void aNamedMemberKeepsItsBucketsForItsGracePeriodAndIsForgottenAfterItsTimeToLive() {
        connect("a", "b");
        roster.disconnect("a");
        roster.review(1_000);
        roster.connect("b", new MemberOptions("b", 1, 0));
        roster.review(3_999);
        assertThat(bucketsOf("a")).isEqualTo(32);
        assertThat(roster.nextDeadline()).isEqualTo(4_000);

        roster.review(4_000);
        assertThat(bucketsOf("b")).isEqualTo(BUCKETS);
        assertThat(roster.assignment().member("a")).isNotNull();
        assertThat(roster.nextDeadline()).isEqualTo(4_000 + TTL_MILLIS);

        roster.review(4_000 + TTL_MILLIS);
        assertThat(roster.assignment().member("a")).isNull();
    }

    @Test
    void anAnonymousMemberLosesItsBucketsAtOnce() {
        roster.connect("amq.member-1", MemberOptions.DEFAULT);
        connect("named");

        roster.disconnect("amq.member-1");
        roster.review(0);

        assertThat(bucketsOf("named")).isEqualTo(BUCKETS);
    }

    @Test
    void anEnormousGracePeriodDoesNotOverflow() {
        roster.adopt(settings(Balance.AUTO, Long.MAX_VALUE, Map.of()));
        connect("a", "b");

        roster.disconnect("a");
        roster.review(1_000);

        assertThat(bucketsOf("a")).isEqualTo(32);
    }

    @Test
    void anOperatorsWeightAlsoAppliesToAMemberInItsGracePeriod() {
        connect("a", "b");
        roster.disconnect("a");
        roster.review(0);

        roster.adopt(settings(Balance.AUTO, GRACE_MILLIS, Map.of("a", 3)));
        roster.review(0);

        assertThat(bucketsOf("a")).isEqualTo(48);
    }

    @Test
    void aChangedAssignmentIsSavedAtMostOnceASecondOrOnDemand() {
        connect("a");
        connect("b");
        assertThat(roster.nextDeadline()).isEqualTo(1_000);
        roster.review(999);
        assertThat(tables).hasSize(1);
        roster.review(1_000);
        assertThat(Assignment.decode(tables.get(1))).isEqualTo(roster.assignment());

        roster.save();
        assertThat(tables).hasSize(2);
        connect("c");
        roster.save();
        assertThat(tables).hasSize(3);
    }

    @Test
    void theMembersOfARestoredAssignmentHaveTheirGracePeriodToReturn() {
        roster.restore(Assignment.empty(BUCKETS).join("a", 1, true).encode());

        assertThat(roster.review(500)).isTrue();

        assertThat(bucketsOf("a")).isEqualTo(BUCKETS);
        assertThat(roster.nextDeadline()).isEqualTo(500 + GRACE_MILLIS);
    }

    @Test
    void aDamagedTableOrOneWithOtherBucketsIsIgnored() {
        roster.restore(new byte[] {1, 2, 3});
        roster.restore(Assignment.empty(2 * BUCKETS).join("a", 1, true).encode());

        assertThat(roster.assignment()).isEqualTo(Assignment.empty(BUCKETS));
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "LOAD"})
    void aMovedBucketStaysWithItsNewOwnerUntilTheQueueBalancesByKeys(Balance balance) {
        roster.adopt(settings(balance, GRACE_MILLIS, Map.of()));
        connect("a", "b");

        int bucket = moveOneBucket("a", "b");
        connect("a");
        assertThat(roster.assignment().ownerOf(bucket)).isEqualTo("b");

        roster.adopt(settings(Balance.KEYS, GRACE_MILLIS, Map.of()));
        roster.review(0);
        assertThat(roster.assignment().ownerOf(bucket)).isEqualTo("a");
    }

    @Test
    void anAvoidedMemberGetsNoBucketsFromOneThatLeaves() {
        connect("stalled", "leaving", "a", "b");
        roster.avoid(Set.of("stalled"));
        roster.adopt(settings(Balance.AUTO, 0, Map.of()));

        roster.disconnect("leaving");
        roster.review(0);

        assertThat(bucketsOf("stalled")).isEqualTo(16);
        assertThat(List.of(bucketsOf("a"), bucketsOf("b"))).allMatch(count -> count >= 23);
    }

    @Test
    void anAvoidedMemberGetsAllBucketsIfNoOtherIsLeft() {
        roster.adopt(settings(Balance.AUTO, 0, Map.of()));
        connect("stalled", "leaving");
        roster.avoid(Set.of("stalled"));

        roster.disconnect("leaving");
        roster.review(0);

        assertThat(bucketsOf("stalled")).isEqualTo(BUCKETS);
    }

    @ParameterizedTest
    @CsvSource({"LOAD,true", "AUTO,false"})
    void measuredTrafficMovesBucketsOnlyIfTheQueueBalancesByLoad(Balance balance, boolean moves) {
        roster.adopt(settings(balance, 0, Map.of()));
        connect("busy", "idle");
        int[] arrivals = IntStream.range(0, BUCKETS)
                .map(bucket -> "busy".equals(roster.assignment().ownerOf(bucket)) ? 10_000 : 0)
                .toArray();

        roster.measured(Traffic.none(BUCKETS)
                .plus(arrivals)
                .plus(arrivals)
                .plus(arrivals)
                .plus(arrivals));

        assertThat(roster.review(0)).isEqualTo(moves);
        assertThat(bucketsOf("busy") < 32).isEqualTo(moves);
    }

    @Test
    void aFractionalWeightTakesEffectWithTheNextReview() {
        connect("a", "b");
        assertThat(roster.weightScale()).isOne();

        roster.adopt(settings(Balance.AUTO, GRACE_MILLIS, Map.of("a", -25)));
        roster.review(0);

        assertThat(roster.weightScale()).isEqualTo(100);
        assertThat(bucketsOf("a")).isBetween(12, 13);
    }

    @Test
    void aRosterWithoutChangesNeedsNoReviewAndSavesNothing() {
        roster.move(Map.of());
        roster.save();

        assertThat(roster.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(roster.hasTenants()).isFalse();
        assertThat(tables).isEmpty();
    }

    @Test
    void aMoveIsAppliedOnlyOnce() {
        connect("a", "b");
        int bucket = moveOneBucket("a", "b");
        roster.adopt(settings(Balance.KEYS, GRACE_MILLIS, Map.of()));
        roster.review(0);

        roster.adopt(settings(Balance.AUTO, GRACE_MILLIS, Map.of()));
        roster.review(0);

        assertThat(roster.assignment().ownerOf(bucket)).isEqualTo("a");
    }

    @Test
    void anotherBalanceForgetsWhichMembersToAvoid() {
        connect("a", "b", "c");
        roster.avoid(Set.of("b"));
        roster.adopt(settings(Balance.LOAD, 0, Map.of()));

        roster.disconnect("c");
        roster.review(0);

        assertThat(bucketsOf("b")).isEqualTo(BUCKETS / 2);
    }
}
