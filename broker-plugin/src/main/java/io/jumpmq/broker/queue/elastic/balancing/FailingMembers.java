package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.elastic.balancing.Interruptions.Phase;
import io.jumpmq.broker.queue.elastic.lines.BucketDemand;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.elastic.members.FailureShare;
import io.jumpmq.broker.queue.elastic.members.FailureStreak;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.ring.Assignment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the members of an elastic queue that fail every message while others do not, and takes their buckets away.
 *
 * <ol>
 * <li>Such a member is a <i>suspect</i>, because its messages may be bad. It gives away only the buckets in which it
 *     has failed, so that other members retry those messages.
 * <li>If one of those retries succeeds, and the member still fails afterwards or has no bucket left, it is <i>failing</i>, and gives away all its buckets.
 * <li>Once it has failed nothing for a while, it gets a few of its buckets back in each round, as a test. An
 *     acknowledgement clears it, and a failure takes them away again.
 * </ol>
 *
 * <p>In and after an outage, a member is a suspect only if another succeeds during its failures. Reasons: {@code docs/decisions/0019-balancing.md}.
 */
public final class FailingMembers {
    // A shorter streak of failures may be chance.
    private static final int MIN_FAILURES = 5;
    private static final long MIN_STREAK_MILLIS = 500;

    /**
     * This many failures say something without further evidence. They give a meaningful share for the whole queue. In as many
     * buckets, they prove a member to be failing under {@link Balance#KEYS}, where no other member retries a message.
     */
    public static final int MANY_FAILURES = 20;

    /** The period over which shares of failures are averaged, as a multiple of the tolerated lag. */
    private static final int SHARE_WINDOW = 10;

    private final Buckets buckets;
    private final ElasticMembers members;
    private final FailureShare share = new FailureShare();

    /** The members that were suspects or failing at the end of the last round. */
    private List<ElasticMember> suspects = List.of();

    /** Those of them that have failed in the last round while another member was healthy. */
    private List<ElasticMember> givers = List.of();

    private @Nullable ElasticMember failing;
    private boolean hasLongStreak;
    private long roundStartMillis = Long.MIN_VALUE;

    FailingMembers(Buckets buckets, ElasticMembers members) {
        this.buckets = buckets;
        this.members = members;
    }

    void failed(QueueEntry entry, ElasticMember member, long nowMillis) {
        count(entry, member, true);
        member.failures().failed(entry.bucket(), nowMillis);
        hasLongStreak |= member.failures().length() >= MIN_FAILURES;
    }

    void acknowledged(QueueEntry entry, ElasticMember member, long nowMillis) {
        count(entry, member, false);
        member.failures().acknowledged(nowMillis);
        if (entry.redelivered()) {
            suspects.forEach(suspect -> suspect.failures().succeededElsewhere(entry.bucket(), nowMillis));
        }
    }

    private void count(QueueEntry entry, ElasticMember member, boolean hasFailed) {
        if (!entry.redelivered()) {
            share.count(hasFailed);
            member.failures().share().count(hasFailed);
        }
    }

    /** Whether the next round may move buckets. */
    public boolean mayMove() {
        return hasLongStreak || !suspects.isEmpty();
    }

    /** Whether the last round has found something that must be checked again, even if the queue stays idle. */
    boolean isReporting() {
        return highShare() > 0 || failing != null;
    }

    /** Judges the members at the end of one of the {@link LagMeter}'s rounds. */
    void endRound(List<MemberLag> lags, Phase phase, long millis, long toleranceMillis, long nowMillis) {
        List<ElasticMember> all = lags.stream().map(MemberLag::member).toList();
        givers = all.stream()
                .filter(member -> failsAlone(member.failures(), all, phase))
                .toList();
        givers.forEach(giver -> giver.noteBehind(nowMillis));
        suspects = all.stream()
                .filter(member -> member.failures().isSuspect() || givers.contains(member))
                .toList();
        suspects.forEach(suspect -> suspect.failures().suspect(isProven(suspect, all)));
        failing = suspects.stream()
                .filter(suspect -> suspect.failures().isFailing())
                .findFirst()
                .orElse(null);
        hasLongStreak = false;
        roundStartMillis = nowMillis;

        double decay = Math.exp(-(double) millis / (SHARE_WINDOW * toleranceMillis));
        all.forEach(member -> member.failures().share().decay(decay));
        // The failures of an outage or of one member have their own verdicts.
        share.decay(phase == Phase.OUTAGE || !givers.isEmpty() ? 0 : decay);
    }

    private boolean failsAlone(FailureStreak streak, List<ElasticMember> all, Phase phase) {
        return streak.length() >= MIN_FAILURES
                && streak.lasts(MIN_STREAK_MILLIS, roundStartMillis)
                && all.stream()
                        .map(ElasticMember::failures)
                        .anyMatch(other ->
                                other.isHealthy() && (phase == Phase.NONE || other.hasSucceededDuring(streak)));
    }

    private boolean isProven(ElasticMember suspect, List<ElasticMember> all) {
        FailureStreak streak = suspect.failures();
        if (members.roster().balance() == Balance.KEYS) {
            return streak.buckets().cardinality() >= MANY_FAILURES
                    && all.stream().anyMatch(other -> other.failures().hasSucceededDuring(streak));
        }
        return streak.isContradicted(members.roster().assignment().bucketsOf(suspect.id()) == 0);
    }

    /** A member that is known to fail; null if there is none. */
    public @Nullable ElasticMember failing() {
        return failing;
    }

    /** The share of the queue's recent messages that failed at their first attempt, if it is high; otherwise 0. */
    public double highShare() {
        return share.failures() >= MANY_FAILURES && share.isHigh() ? share.value() : 0;
    }

    /** The suspects that have failed too recently to get buckets. */
    public Stream<ElasticMember> resting(long toleranceMillis, long nowMillis) {
        return suspects.stream().filter(suspect -> !hasRested(suspect, toleranceMillis, nowMillis));
    }

    private static boolean hasRested(ElasticMember suspect, long toleranceMillis, long nowMillis) {
        return suspect.hasKeptUpSince(nowMillis - LagMeter.PROBATION * toleranceMillis);
    }

    /**
     * Returns the moves that test the suspects which have rested: the new owners' ids, by bucket. Speed and load do not
     * matter here, because only a message can clear a suspect, or correct what is known of its speed.
     */
    public Map<Integer, String> tests(LagMeter.Round round, long nowMillis) {
        Assignment assignment = members.roster().assignment();
        Map<Integer, String> moves = new HashMap<>();
        for (ElasticMember suspect : suspects) {
            if (hasRested(suspect, round.toleranceMillis(), nowMillis)
                    && suspect.profile().awaitedMillis() == 0) {
                round.members().stream()
                        .filter(owner -> owner.member() != suspect)
                        .flatMap(owner -> owner.buckets().stream())
                        .filter(bucket -> suspect.id().equals(assignment.homeOf(bucket.number()))
                                && bucket.readyCount() == bucket.count())
                        .limit(LagBalancer.mostReclaimed(assignment, round))
                        .forEach(bucket -> moves.put(bucket.number(), suspect.id()));
            }
        }
        return moves;
    }

    /** Returns the new owners' ids, by bucket, for the round that has just ended. */
    public Map<Integer, String> moves(LagMeter.Round round, long nowMillis) {
        List<String> takers = round.members().stream()
                .filter(lag -> !lag.isStalled() && lag.member().failures().length() < MIN_FAILURES)
                .map(lag -> lag.member().id())
                .toList();
        Assignment assignment = members.roster().assignment();
        Map<Integer, String> moves = new HashMap<>();
        for (ElasticMember member : takers.isEmpty() ? List.<ElasticMember>of() : givers) {
            for (int bucket = 0; bucket < assignment.bucketCount(); bucket++) {
                if (member.id().equals(assignment.ownerOf(bucket))
                        && (member.failures().isFailing() || pinForRetry(bucket, member, round, nowMillis))) {
                    moves.put(bucket, takers.get(moves.size() % takers.size()));
                }
            }
        }
        return moves;
    }

    /**
     * Returns whether a suspect's bucket moves, so that another member retries its message. If so, the bucket is pinned
     * there, because a bad message would otherwise take it from member to member.
     */
    private boolean pinForRetry(int bucket, ElasticMember suspect, LagMeter.Round round, long nowMillis) {
        if (!suspect.failures().buckets().get(bucket)) {
            return false;
        }
        BucketDemand demand = buckets.get(bucket).demand();
        boolean isAtHome = suspect.id().equals(members.roster().assignment().homeOf(bucket));
        if (!isAtHome && demand.isPinned(nowMillis)) {
            return false;
        }
        demand.pin(nowMillis + LagBalancer.PIN * round.toleranceMillis());
        return true;
    }
}
