package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.members.ConsumerProfile;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.ring.Assignment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the buckets that {@code x-balance=auto} moves between members after one {@link LagMeter} measurement (a
 * <i>round</i>). A member's lag decides whether it gives buckets away or takes them, and its <i>level</i> decides how
 * many. The level is its utilisation: the work that arrives in its buckets, divided by its capacity.
 *
 * <ol>
 *
 * <li>A member that is behind gives buckets to members that keep up, the most loaded bucket first, until it is at the
 *     target level. If it is already near that level, its lag is taken to be chance, and it gives nothing.
 * <li>If a member's {@linkplain #HEAVY heavy} buckets alone overload it, one of them goes to a member that can handle
 *     it better. That member then gives away other buckets.
 * <li>A member that has kept up for a while takes back its <i>original</i> buckets, which it would own without these
 *     moves, from members that are busier and no faster. A bucket with a parked key stays where it is.
 * </ol>
 *
 * <p>In a queue with tenants, a member that is behind with a flood still serves the other tenants at once. So it gives only
 * buckets whose messages wait. If a flood keeps all members behind, a slow one gives buckets to the others all the same.
 *
 * <p>Reasons: {@code docs/decisions/0019-balancing.md}.
 */
public final class LagBalancer {
    /** Overloaded members are brought down to the members' mean level, but to no less than this. */
    private static final double MIN_TARGET = 0.8;

    /** The target level is at most this, so that a member has capacity left for its backlog. */
    private static final double MAX_TARGET = 0.95;

    /** A member gives buckets away only if its level is this far above the target. A smaller excess may be noise. */
    private static final double MIN_EXCESS = 0.05;

    /**
     * A member that keeps up accepts this rise of its level in one round, even beyond the target. A consumer with a thread pool
     * always seems fully used, so its spare capacity shows only when it gets more work.
     */
    private static final double TRIAL_RISE = 0.05;

    /** A bucket's backlog raises its demand to at most this share of a typical member's capacity. */
    private static final double MAX_BACKLOG_DEMAND = 0.75;

    /** A bucket is heavy if its load is at least this share of a typical member's capacity. */
    private static final double HEAVY = 0.1;

    /**
     * One measurement counts as clearly larger than another if it is larger by this factor. A smaller difference may be
     * noise.
     */
    private static final double CLEARLY = 1.25;

    // The time in which a backlog should be cleared, as a multiple of the tolerated lag (one second, or more if
    // messages take long).
    private static final int DRAIN = 20;
    private static final int CALM_TO_TAKE = 2;

    /** For how many tolerances a bucket stays where it is, after a move that might otherwise be repeated. */
    static final int PIN = 300;

    /**
     * One round moves at most the number of buckets divided by this, or {@link #MIN_BUDGET} if that is more. A member takes
     * back at most that part of an average member's buckets, but at least one.
     */
    private static final int BUDGET_ONE_IN = 32;

    private static final int MIN_BUDGET = 8;

    /** A member's load, as it will be after the moves planned so far in this round. */
    private final class Plan {
        private final MemberLag lag;
        private final double weight;
        private final double firstLevel;
        private double load;
        private double demand;
        private double heavyLoad;
        private int reclaimed;

        Plan(MemberLag lag, double weight) {
            this.lag = lag;
            this.weight = weight;
            for (Bucket bucket : lag.buckets()) {
                add(bucket, 1);
            }
            this.firstLevel = levelWith(0);
        }

        void add(Bucket bucket, int sign) {
            load += sign * bucket.demand().load();
            demand += sign * demandOf(bucket);
            heavyLoad += isHeavy(bucket) ? sign * bucket.demand().load() : 0;
        }

        double levelWith(double change) {
            return (demand + change) / lag.capacity();
        }

        double heavyLevelWith(double change) {
            return (heavyLoad + change) / lag.capacity();
        }

        /** Whether it may get buckets. A member that has failed gets them again after a while, as a test. */
        boolean works() {
            return lag.member().profile().awaitedMillis() == 0
                    && (!lag.member().failures().isSuspect() || hasKeptUp(LagMeter.PROBATION));
        }

        boolean hasKeptUp(int tolerances) {
            return lag.member().hasKeptUpSince(nowMillis - tolerances * round.toleranceMillis());
        }
    }

    private final LagMeter.Round round;
    private final Assignment assignment;
    private final boolean hasTenants;
    private final ArrivalTimes arrivals;
    private final long nowMillis;
    private final Map<String, Plan> plans = new LinkedHashMap<>();
    private final Map<Integer, String> moves = new HashMap<>();
    private final List<Plan> takers;
    private final List<Plan> notSlow;
    private final int budget;
    private final double meanLevel;
    private final double target;

    private LagBalancer(
            LagMeter.Round round, Assignment assignment, boolean hasTenants, ArrivalTimes arrivals, long nowMillis) {
        this.round = round;
        this.assignment = assignment;
        this.hasTenants = hasTenants;
        this.arrivals = arrivals;
        this.nowMillis = nowMillis;
        this.budget = Math.max(MIN_BUDGET, assignment.bucketCount() / BUDGET_ONE_IN);
        double load = 0;
        double capacity = 0;
        for (MemberLag lag : round.members()) {
            int weight =
                    Objects.requireNonNull(assignment.member(lag.member().id())).weight();
            plans.put(lag.member().id(), new Plan(lag, weight));
            load += Math.min(lag.load(), 2 * lag.capacity());
            capacity += lag.isStalled() || lag.member().failures().isFailing() ? 0 : lag.capacity();
        }
        this.meanLevel = load / capacity;
        this.target = Math.max(MIN_TARGET, Math.min(MAX_TARGET, meanLevel));
        this.takers = plans.values().stream()
                .filter(plan -> plan.hasKeptUp(CALM_TO_TAKE) && plan.works())
                .toList();
        this.notSlow = plans.values().stream()
                .filter(plan -> plan.works() && !plan.lag.member().isSlow())
                .toList();
    }

    /** Returns the new owners' ids, by bucket. The owners must not have changed since the round was measured. */
    public static Map<Integer, String> moves(
            LagMeter.Round round, Assignment assignment, boolean hasTenants, ArrivalTimes arrivals, long nowMillis) {
        return round.capacity() == 0
                ? Map.of()
                : new LagBalancer(round, assignment, hasTenants, arrivals, nowMillis).plan();
    }

    private Map<Integer, String> plan() {
        List<Plan> givers = plans.values().stream()
                .filter(plan -> plan.lag.isBehind() && !plan.lag.isStalled()) // A stalled member lends its buckets.
                .sorted(Comparator.comparingLong(plan -> -plan.lag.millis()))
                .toList();
        for (Plan giver : givers) {
            List<Bucket> buckets = new ArrayList<>(giver.lag.buckets());
            buckets.sort(Comparator.comparingDouble(this::demandOf).reversed());
            if (!takersFrom(giver).isEmpty()
                    && giver.firstLevel > targetOf(giver) + MIN_EXCESS
                    && !hasIdleThreads(giver)) {
                buckets.removeIf(bucket -> hasTenants && !waits(bucket));
                moveHeavyBucket(giver, buckets);
                relieve(giver, buckets);
            }
        }
        reclaim();
        return moves;
    }

    private List<Plan> takersFrom(Plan giver) {
        return hasTenants && takers.isEmpty() && giver.lag.member().isSlow() ? notSlow : takers;
    }

    private boolean waits(Bucket bucket) {
        return 2 * arrivals.ageMillis(bucket.headPosition(), nowMillis) > round.toleranceMillis();
    }

    /**
     * The level down to which a member gives buckets away. A member that has just become slow gives more, down to the
     * mean level, because its capacity is still overestimated. That does not apply if one message hangs in one of the
     * member's threads, since such a member only seems slow.
     */
    private double targetOf(Plan giver) {
        return giver.lag.member().isSlow() && !giver.lag.hasPassedDelivery() ? Math.min(target, meanLevel) : target;
    }

    /**
     * Whether the member's consumer has a thread pool with idle threads. Such a member lags only on keys that are too
     * busy for one thread, and no move helps those.
     */
    private boolean hasIdleThreads(Plan plan) {
        ElasticMember member = plan.lag.member();
        return member.profile().isConcurrent()
                && !member.hasDeliverable()
                && takers.stream()
                        .map(taker -> taker.lag.member().profile())
                        .noneMatch(other -> isSlower(member.profile(), other));
    }

    private static boolean isSlower(ConsumerProfile one, ConsumerProfile other) {
        return one.isKnown() && other.isKnown() && one.latencyMillis() > CLEARLY * other.latencyMillis() + 1;
    }

    /**
     * The work per second that a bucket needs for its arrivals, and to clear its backlog soon. A backlog counts only so far
     * that an idle member can still take the bucket.
     */
    private double demandOf(Bucket bucket) {
        double load = bucket.demand().load();
        double withBacklog = load + 1_000 * bucket.demand().backlog() / (DRAIN * round.toleranceMillis());
        return Math.max(load, Math.min(withBacklog, MAX_BACKLOG_DEMAND * round.capacity()));
    }

    private boolean isHeavy(Bucket bucket) {
        return bucket.demand().load() >= HEAVY * round.capacity();
    }

    /**
     * Moves one heavy bucket away if the giver's heavy buckets alone overload it. The bucket is then pinned for a
     * while: a key that is both hot and costly makes each owner seem slow, and would otherwise move from member to
     * member.
     */
    private void moveHeavyBucket(Plan giver, List<Bucket> buckets) {
        if (giver.heavyLevelWith(0) <= MAX_TARGET || moves.size() >= budget) {
            return;
        }
        for (Bucket bucket : buckets) {
            if (isHeavy(bucket) && !bucket.demand().isPinned(nowMillis)) {
                double load = bucket.demand().load();
                Plan taker = Collections.min(
                        takersFrom(giver), Comparator.comparingDouble(plan -> plan.heavyLevelWith(load)));
                double peak = Math.max(taker.heavyLevelWith(load), giver.heavyLevelWith(-load));
                if (CLEARLY * peak < giver.heavyLevelWith(0)) {
                    bucket.demand().pin(nowMillis + PIN * round.toleranceMillis());
                    move(bucket, giver, taker);
                    return;
                }
            }
        }
    }

    private void relieve(Plan giver, List<Bucket> buckets) {
        for (Bucket bucket : buckets) {
            double demand = demandOf(bucket);
            if (moves.size() >= budget || giver.levelWith(0) <= targetOf(giver) || demand == 0) {
                return;
            }
            if (!moves.containsKey(bucket.number())) {
                Plan taker = takerOf(demand, giver);
                if (taker != null) {
                    move(bucket, giver, taker);
                }
            }
        }
    }

    /**
     * Chooses the member that should take a bucket: the one with the lowest level afterwards, among those with enough
     * capacity. Returns null unless that level would be below the level of the member that gives the bucket.
     *
     * <p>If only one of the giving member's buckets is behind, that bucket may just be limited to one message per
     * network round trip, which no move cures. In that case no member is loaded beyond the target level.
     */
    private @Nullable Plan takerOf(double demand, Plan giver) {
        double limit = giver.levelWith(-demand / 2);
        Plan best = null;
        for (Plan taker : takersFrom(giver)) {
            double level = taker.levelWith(demand);
            if (level <= (giver.lag.isWidelyBehind() ? Math.max(target, taker.firstLevel + TRIAL_RISE) : target)
                    && level < (best == null ? limit : best.levelWith(demand))) {
                best = taker;
            }
        }
        return best;
    }

    /** How many of its original buckets a member may take back in one round. */
    static int mostReclaimed(Assignment assignment, LagMeter.Round round) {
        return Math.max(
                1, assignment.bucketCount() / Math.max(1, round.members().size()) / BUDGET_ONE_IN);
    }

    private void reclaim() {
        int most = mostReclaimed(assignment, round);
        for (Plan owner : plans.values()) {
            for (Bucket bucket : owner.lag.buckets()) {
                Plan home = plans.get(assignment.homeOf(bucket.number()));
                if (home != null
                        && home != owner
                        && home.reclaimed < most
                        && bucket.readyCount() == bucket.count()
                        && moves.size() < budget
                        && !moves.containsKey(bucket.number())
                        && mayReclaim(home, owner, bucket.demand().load())) {
                    home.reclaimed++;
                    move(bucket, owner, home);
                }
            }
        }
    }

    /**
     * Whether a bucket may return to its original member ({@code home}). If that member has had no messages recently,
     * its speed is unknown. It is then assumed to be no slower than the current owner, and gets a few buckets as a
     * test. It stops before it is about as busy as that owner. {@link FailingMembers#tests} returns a suspect's buckets.
     */
    private boolean mayReclaim(Plan home, Plan owner, double load) {
        ConsumerProfile own = home.lag.member().profile();
        return home.hasKeptUp(LagMeter.PROBATION)
                && !home.lag.member().failures().isSuspect()
                && own.awaitedMillis() == 0
                && !isSlower(own, owner.lag.member().profile())
                && CLEARLY * (home.load + load) / home.weight < owner.load / owner.weight;
    }

    private void move(Bucket bucket, Plan from, Plan to) {
        from.add(bucket, -1);
        to.add(bucket, 1);
        moves.put(bucket.number(), to.lag.member().id());
    }
}
