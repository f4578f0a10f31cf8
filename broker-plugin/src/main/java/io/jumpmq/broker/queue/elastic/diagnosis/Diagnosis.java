package io.jumpmq.broker.queue.elastic.diagnosis;

import io.jumpmq.broker.queue.elastic.balancing.FailingMembers;
import io.jumpmq.broker.queue.elastic.balancing.LagMeter;
import io.jumpmq.broker.queue.elastic.balancing.MemberLag;
import io.jumpmq.broker.queue.elastic.balancing.OvertakenMembers;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides from one {@link LagMeter} measurement whether an elastic queue's consumers keep up, the main reason if they
 * do not, and how many are needed.
 */
public final class Diagnosis {
    /** The number of needed consumers assumes that they are busy for this share of their time. */
    public static final double UTILISATION = 0.85;

    /**
     * The estimate of needed consumers allows this long to clear the backlog, as a multiple of the tolerated lag (one
     * second, or more if messages take long).
     */
    private static final int DRAIN = 120;

    /**
     * A member that is not stalled counts as lagging only if its oldest message has waited more than this multiple of
     * the tolerated lag (see {@link LagMeter}). Shorter waits may be chance.
     */
    private static final int LASTING = 3;

    /** The share of a member's capacity that a bucket must need before its load is blamed for the member's lag. */
    private static final double HOT = 0.5;

    /** A member is overloaded if it receives this many times the work that it can do. */
    private static final double OVERLOADED = 1.5;

    /**
     * A member whose backlog is all in one bucket may get only one message per network round trip. It may then seem up
     * to this many times slower than it is.
     */
    private static final double ROUND_TRIPS = 4;

    private final LagMeter.Round round;
    private final Balance balance;
    private final List<MemberLag> lagging;

    /**
     * The lagging members whose lag is caused by one overloaded bucket, each with that bucket. This class calls that
     * cause a <i>hot key</i>.
     */
    private final Map<MemberLag, Bucket> hot = new HashMap<>();

    private Diagnosis(LagMeter.Round round, Balance balance) {
        this.balance = balance;
        this.round = round;
        this.lagging = round.members().stream().filter(this::lags).toList();
        for (MemberLag lag : lagging) {
            Bucket bucket = hotBucket(lag);
            if (bucket != null) {
                hot.put(lag, bucket);
            }
        }
    }

    /** Failures come first, because they also cause lag, which further consumers would not cure. */
    public static Verdict of(
            LagMeter.Round round, Balance balance, FailingMembers failures, OvertakenMembers overtaken) {
        Verdict byLag = new Diagnosis(round, balance).verdict();
        ElasticMember waiting = overtaken.waiting();
        if (waiting != null && (byLag.member() == null || byLag.kind() == Kind.BUSY_MEMBER)) {
            byLag = new Verdict(
                    Kind.BUSY_MEMBER, byLag.neededConsumers(), byLag.lag(), waiting.id(), overtaken.bucket(), 0, 0, 0);
        }
        ElasticMember failing = failures.failing();
        if (failing != null) {
            return new Verdict(Kind.FAILING_MEMBER, byLag.neededConsumers(), byLag.lag(), failing.id(), -1, 0, 0, 0);
        }
        double share = failures.highShare();
        return share == 0
                ? byLag
                : new Verdict(Kind.FREQUENT_FAILURES, byLag.neededConsumers(), byLag.lag(), null, -1, 0, share, 0);
    }

    private Verdict verdict() {
        int members = round.members().size();
        int needed = neededConsumers();
        MemberLag holder = holderOfOthersWork();
        if (members == 0) {
            return verdict(Kind.KEEPS_UP, needed, null, -1); // No member lags; LagControl reports that there is none.
        } else if (holder != null) {
            Kind kind = hasNoPrefetchLimit(holder) ? Kind.NO_PREFETCH_LIMIT : Kind.HIGH_PREFETCH;
            return prefetchVerdict(kind, needed, holder, keptFromOthers(holder));
        } else if (lagging.isEmpty() && !lags(round.unowned())) {
            // A consumer with a thread pool may be able to do more than was measured, so recommend no further consumers
            // while nothing lags.
            return verdict(round.isBlocked() ? Kind.STUCK_KEYS : Kind.KEEPS_UP, Math.min(needed, members), null, -1);
        }
        MemberLag worst = lagging.stream()
                .max(Comparator.comparing(MemberLag::hangs).thenComparingLong(MemberLag::millis))
                .orElse(null);
        int prefetched = worst == null ? 0 : prefetchedWithoutLimit(worst);
        if (worst != null && prefetched > 0) {
            Kind kind = worst.isSlow() && !worst.hangs() ? Kind.SLOW_MEMBER : Kind.NO_PREFETCH_LIMIT;
            return prefetchVerdict(kind, needed, worst, prefetched);
        } else if (worst != null && worst.hangs()) {
            return verdict(Kind.SLOW_MEMBER, Math.min(needed, members + 1), worst, -1);
        } else if (worst == null
                || (needed > members && lagsWidely())
                || (!round.isAllDelivered() && hotKeysLeaveTooFewMembers())) {
            int more = Math.min(Math.max(needed, members + 1), round.bucketsWithWork());
            return verdict(Kind.NEEDS_CONSUMERS, more, null, -1);
        }
        // A further consumer can relieve a member only if its lag does not come from a hot key.
        int atMost = Math.min(needed, members + lagging.size() - hot.size());
        Bucket bucket = hot.get(worst);
        return bucket != null
                ? verdict(Kind.HOT_KEY, atMost, worst, bucket.number())
                : verdict(worst.isSlow() ? Kind.SLOW_MEMBER : Kind.BUSY_MEMBER, atMost, worst, -1);
    }

    /**
     * How many messages a lagging member keeps from other consumers because it has no prefetch limit. Returns 0 if a
     * limit would not shorten the delay: the member holds few messages, its buckets could not move, a hot key is the
     * cause, or the other members are behind too and a further consumer would get work.
     */
    private int prefetchedWithoutLimit(MemberLag lag) {
        int movable = balance.movesByLag() ? lag.buffered() : lag.bufferedForOthers();
        boolean isCause = hasNoPrefetchLimit(lag)
                && movable > LagMeter.TOLERATED_MESSAGES
                && (lag.isStalled() || !hot.containsKey(lag))
                && (round.isAllDelivered() || hasSpareMember(lag));
        return isCause ? movable : 0;
    }

    private static boolean hasNoPrefetchLimit(MemberLag lag) {
        return Objects.requireNonNull(lag.member().active()).hasNoPrefetchLimit();
    }

    /**
     * The member that has prefetched the most work of other members, if a member is idle and that work takes longer
     * than the tolerated lag. With slow handlers, that is clear minutes before the lag shows it. A slow or stalled
     * member is the more urgent cause.
     */
    private @Nullable MemberLag holderOfOthersWork() {
        if (round.capacity() == 0
                || round.members().stream()
                        .noneMatch(lag -> !lag.isAwaited() && lag.oldestBucket() == null && lag.buffered() == 0)
                || lagging.stream().anyMatch(lag -> lag.hangs() || lag.isSlow())) {
            return null;
        }
        return round.members().stream()
                .filter(lag -> !lag.member().isSlow()
                        && lag.millis() > LASTING * LagMeter.ROUND_MILLIS
                        && keptFromOthers(lag) > LagMeter.TOLERATED_MESSAGES
                        && 1_000.0 * keptFromOthers(lag) / lag.capacity() > round.toleranceMillis())
                .max(Comparator.comparingInt(this::keptFromOthers))
                .orElse(null);
    }

    private int keptFromOthers(MemberLag lag) {
        return balance == Balance.FREE ? lag.buffered() : lag.bufferedForOthers();
    }

    /** Whether another member could do this one's work. If most members lag, the few that do not are not enough. */
    private boolean hasSpareMember(MemberLag lag) {
        return (lag.isStalled() || !lagsWidely()) && round.members().stream().anyMatch(other -> !other.isBehind());
    }

    private boolean lags(MemberLag lag) {
        boolean isOverloaded = lag.capacity() > 0 && lag.load() > OVERLOADED * lag.capacity();
        return lag.hangs() || lag.millis() > (isOverloaded ? 1 : LASTING) * round.toleranceMillis();
    }

    /**
     * Whether the lag is widespread: either the buckets that have no owner with a consumer lag, or most members lag for
     * a reason other than a single hot key.
     */
    private boolean lagsWidely() {
        long count = lagging.stream()
                .filter(lag -> !hot.containsKey(lag) || lag.isWidelyBehind())
                .count();
        return lags(round.unowned()) || 2 * count > round.members().size();
    }

    /**
     * Whether another consumer is needed because some members are fully occupied by hot keys and most of the others are
     * behind too. There must also be enough buckets with messages to give that consumer work. The estimate from average
     * message rates would ask for it only much later.
     */
    private boolean hotKeysLeaveTooFewMembers() {
        int members = round.members().size();
        long behind = round.members().stream()
                .filter(lag -> lag.isBehind() && !hot.containsKey(lag))
                .count();
        return !hot.isEmpty() && 2 * behind > members - hot.size() && round.bucketsWithWork() > members;
    }

    /** The bucket that is to blame for a member's lag, if there is one. */
    private @Nullable Bucket hotBucket(MemberLag lag) {
        Bucket oldest = lag.oldestBucket();
        if (oldest == null || round.capacity() == 0) {
            return null;
        }
        Bucket longest = lag.buckets().stream()
                .max(Comparator.comparingDouble(bucket -> bucket.demand().backlog()))
                .orElse(oldest);
        // The backlog of an interruption always ends in some bucket, which need not be hot.
        if (!lag.isCatchingUp() && hasTheBacklog(longest, lag)) {
            return longest;
        }
        return bringsTooMuch(oldest, lag) ? oldest : null;
    }

    /** Whether most of the member's backlog is in this bucket, and the member's speed does not explain that. */
    private boolean hasTheBacklog(Bucket bucket, MemberLag lag) {
        double total = lag.buckets().stream()
                .mapToDouble(each -> each.demand().backlog())
                .sum();
        return bucket.demand().backlog() > total / 2
                && (!lag.member().isSlow()
                        || (!lag.isWidelyBehind() && ROUND_TRIPS * lag.capacity() > round.capacity()));
    }

    /**
     * Whether the bucket brings its member too much work. It must take at least half of the member's capacity, and make
     * up a third of the member's work. If the member is slow, the bucket must take a typical member's whole capacity,
     * or else half of that capacity and over ten times as much as the member's other buckets.
     */
    private boolean bringsTooMuch(Bucket bucket, MemberLag lag) {
        double demand = demandOf(bucket);
        double others = lag.buckets().stream().mapToDouble(this::demandOf).sum() - demand;
        return lag.member().isSlow()
                ? demand >= round.capacity() || (others < demand / 10 && demand >= HOT * round.capacity())
                : demand >= HOT * lag.capacity() && demand >= others / 2;
    }

    private double demandOf(Bucket bucket) {
        return bucket.demand().load() + 1_000 * bucket.demand().backlog() / (DRAIN * round.toleranceMillis());
    }

    /**
     * Estimates how many consumers the load needs. One bucket can keep only one consumer busy. Until a message has been
     * completed, the answer is the current number of consumers. It is no higher while the consumers hold all messages,
     * because a further one would get none.
     */
    private int neededConsumers() {
        double capacity = round.members().stream()
                .filter(lag -> !lag.isStalled() && !lag.member().failures().isFailing())
                .mapToDouble(lag -> Math.min(lag.capacity(), 2 * round.capacity()))
                .average()
                .orElse(round.capacity());
        double consumers = round.capacity() == 0
                ? round.members().size()
                : all().flatMap(lag -> lag.buckets().stream())
                        .mapToDouble(bucket -> Math.min(1, demandOf(bucket) / (UTILISATION * capacity)))
                        .sum();
        double useful =
                round.isAllDelivered() ? Math.min(consumers, round.members().size()) : consumers;
        return (int) Math.min(Math.max(1, Math.ceil(useful)), round.bucketsWithWork());
    }

    private Stream<MemberLag> all() {
        return Stream.concat(round.members().stream(), Stream.of(round.unowned()));
    }

    private Verdict prefetchVerdict(Kind kind, int needed, MemberLag cause, int prefetched) {
        return new Verdict(
                kind,
                Math.min(needed, round.members().size()),
                round.oldest(),
                cause.member().id(),
                -1,
                prefetched,
                0,
                stalledMembers());
    }

    private Verdict verdict(Kind kind, int needed, @Nullable MemberLag cause, int bucket) {
        return new Verdict(
                kind,
                needed,
                round.oldest(),
                cause == null ? null : cause.member().id(),
                bucket,
                0,
                0,
                stalledMembers());
    }

    private int stalledMembers() {
        return (int) lagging.stream().filter(MemberLag::hangs).count();
    }
}
