package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.balancing.Interruptions.Phase;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.members.ConsumerProfile;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.stats.Verdict.Age;
import io.jumpmq.broker.queue.window.AckPattern;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Measures how far each member of an elastic queue is behind, its capacity, and the load of its buckets. One measuring
 * period, of a second or more, is a <i>round</i>. Evaluating it costs O(lines + unsettled deliveries).
 *
 * <p>A member's <i>lag</i> is the age of its oldest waiting message. The member is <i>behind</i> if its lag exceeds the
 * <i>tolerance</i>: one second, or more if messages take long. All other periods are multiples of the tolerance, so the
 * rules hold for work of milliseconds and of minutes.
 */
public final class LagMeter {
    /** The length of a round. It is also the least tolerance, because a shorter lag could not be acted on. */
    public static final long ROUND_MILLIS = 1_000;

    /**
     * The tolerance is at least the time for this many messages. A member that keeps up seldom has that many waiting.
     */
    public static final int TOLERATED_MESSAGES = 25;

    /**
     * A consumer with free capacity may keep this many deliveries waiting, for example until a task's start time, and
     * acknowledge no later one. If it ignores more, it is taken to hang.
     */
    private static final int MAX_WAITING_DELIVERIES = 8;

    /**
     * The tolerance is at least this multiple of the shortest processing time. This matters for consumers with thread
     * pools, where one message takes far longer than the time between two acknowledgements.
     */
    private static final int TOLERATED_LATENCIES = 3;

    /**
     * A member is slow if it needs this many times as long for a message as the typical member, after allowing for the
     * clock's limited resolution.
     */
    private static final double SLOW = 1.5;

    /** The period over which the members' speeds and the buckets' rates are averaged, as a multiple of the tolerance. */
    public static final int WINDOW = 30;

    /** A member may get its buckets back once it has kept up for this multiple of the tolerance. */
    static final int PROBATION = 30;

    /** A member is stalled if it owes an acknowledgement for this multiple of the tolerance. */
    private static final int STALL = 5;

    /**
     * The result of a round.
     *
     * @param members the members that have a consumer
     * @param unowned the lag of the buckets that none of these members owns
     * @param capacity the capacity of the median member; 0 until a message was completed
     * @param bucketsWithWork the number of buckets that had messages of keys that are not parked
     * @param oldest the age of the oldest message that waits for a member, or for its bucket to get an owner
     * @param isAllDelivered whether consumers hold all messages of keys that are not parked, and none has arrived lately
     * @param isBlocked whether messages wait behind an overdue delivery, and nothing has been completed for as long
     */
    public record Round(
            List<MemberLag> members,
            MemberLag unowned,
            long toleranceMillis,
            double capacity,
            int bucketsWithWork,
            Age oldest,
            boolean isAllDelivered,
            boolean isBlocked) {}

    private final FailingMembers failures;
    private final Buckets buckets;
    private final ElasticMembers members;
    private final ArrivalTimes arrivals;
    private final Interruptions interruptions;
    private final Silence silence = new Silence();

    private long startMillis = Long.MIN_VALUE;
    private long toleranceMillis = ROUND_MILLIS;
    private double capacity;

    /**
     * Corrects the moving averages of the buckets' arrival rates, which would be too low at first because they start at
     * 0. It is the total weight of the rounds so far, which approaches 1, and each round's weight is divided by it.
     */
    private double rateWeights;

    // The shortest time from delivery to acknowledgement: in this round, and lately.
    private long roundShortestMillis = Long.MAX_VALUE;
    private double shortestMillis = Double.NaN;

    private boolean hadWork;

    /** Whether a message was completed in this round, and the end of the last round in which one was. */
    private boolean hasCompleted;

    private long completedMillis = Long.MIN_VALUE;

    public LagMeter(Buckets buckets, ElasticMembers members, ArrivalTimes arrivals, Interruptions interruptions) {
        this.interruptions = interruptions;
        this.buckets = buckets;
        this.members = members;
        this.arrivals = arrivals;
        this.failures = new FailingMembers(buckets, members);
    }

    public FailingMembers failures() {
        return failures;
    }

    /** Notes that a client has finished a message. The entry still refers to its consumer. */
    public void finished(QueueEntry entry, long nowMillis) {
        hasCompleted = true;
        ElasticMember member = ElasticMember.of(entry.consumer());
        if (member != null) {
            roundShortestMillis = Math.min(roundShortestMillis, entry.unsettledMillis(nowMillis));
            failures.acknowledged(entry, member, nowMillis);
        }
    }

    /** Counts a message that has been acknowledged, or needs no acknowledgement. */
    public void completed(QueueEntry entry) {
        buckets.get(entry.bucket()).demand().completed();
        hasCompleted = true;
        hadWork = true;
    }

    public void failed(BucketEntry entry, long nowMillis) {
        hadWork = true;
        ElasticMember member = ElasticMember.of(entry.consumer());
        // A tenant's failed probes say nothing about the member, while other tenants succeed elsewhere.
        if (member != null && !entry.tenant().hasOutage()) {
            failures.failed(entry, member, nowMillis);
        }
    }

    /** Counts a delivery that needs no acknowledgement. */
    public void sent(QueueEntry entry, @Nullable QueueConsumer consumer) {
        completed(entry);
        ElasticMember member = ElasticMember.of(consumer);
        if (member != null) {
            member.profile().sent(buckets.get(entry.bucket()).demand().cost());
        }
    }

    public long toleranceMillis() {
        return toleranceMillis;
    }

    /** When the current round has lasted long enough; {@link QueueEntry#NEVER} while there is nothing to measure. */
    public long roundEndMillis(UnackedMessages unacked) {
        return hadWork || unacked.count() > 0 || buckets.table().hasLag() || failures.isReporting()
                ? startMillis + ROUND_MILLIS
                : QueueEntry.NEVER;
    }

    public Round endRound(UnackedMessages unacked, long nowMillis) {
        boolean isFirst = startMillis == Long.MIN_VALUE;
        long millis = isFirst ? ROUND_MILLIS : nowMillis - startMillis;
        startMillis = nowMillis;
        Phase phase = interruptions.phase();
        long uninterruptedMillis = interruptions.uninterruptedMillis(nowMillis);
        Map<ElasticMember, MemberLag> lags = new LinkedHashMap<>();
        for (ElasticMember member : members.present()) {
            QueueConsumer active = member.active();
            if (active != null) {
                lags.put(
                        member,
                        new MemberLag(member, (phase == Phase.NONE || phase == Phase.LIMIT) && !active.hasRoom()));
            }
        }
        MemberLag unowned = new MemberLag(null, false);
        buckets.forEach(bucket -> bucket.demand().setStuck(isStuck(bucket)));
        unacked.entries().forEach(entry -> countBuffered(entry, lags));
        unacked.entries().forEach(entry -> examine(entry, unacked.isExtended(entry), lags, nowMillis));
        // The messages that the first round finds may have been recovered from the log, so they do not count as
        // arrivals. Nor do those of the keys that return after an outage.
        boolean countsArrivals = !isFirst && uninterruptedMillis >= millis;
        int bucketsWithWork = examineBuckets(lags, unowned, millis, countsArrivals ? rateWeight(millis) : 0);
        hadWork = bucketsWithWork > 0;

        List<MemberLag> all = new ArrayList<>(lags.values());
        double decay = decay(millis);
        unowned.age(arrivals, uninterruptedMillis, nowMillis);
        for (MemberLag lag : all) {
            lag.age(arrivals, uninterruptedMillis, nowMillis);
            long waited = buckets.isFree() ? Math.max(lag.millis(), unowned.millis()) : lag.millis();

            boolean isAwaited = lag.isAwaited() && phase != Phase.OUTAGE; // No member can acknowledge in an outage.
            lag.member()
                    .profile()
                    .endRound(millis, decay, waited >= millis && isAwaited, isAwaited, phase == Phase.PAUSE);
        }
        updateTolerance(all, millis);
        updateSilence(all, unacked, phase, millis);
        completedMillis = hasCompleted ? nowMillis : completedMillis;
        hasCompleted = false;
        all.forEach(lag -> judge(lag, nowMillis));
        failures.endRound(all, phase, millis, toleranceMillis, nowMillis);
        long oldest = all.stream().mapToLong(MemberLag::oldestPosition).reduce(unowned.oldestPosition(), Math::min);
        if (areAllSilent()) { // Stuck keys then wait for the members too.
            oldest = unacked.entries().mapToLong(QueueEntry::position).reduce(buckets.firstPosition(), Math::min);
        }
        boolean isAllDelivered = !buckets.table().hasLag() && arrivals.quietMillis(nowMillis) > toleranceMillis;
        return new Round(
                all,
                unowned,
                toleranceMillis,
                capacity,
                bucketsWithWork,
                arrivals.age(oldest, nowMillis),
                isAllDelivered,
                isBlocked(unacked, nowMillis));
    }

    private void updateSilence(List<MemberLag> all, UnackedMessages unacked, Phase phase, long millis) {
        boolean isIdle = unacked.count() == 0 && !buckets.table().hasLag();
        if (hasCompleted || isIdle || !unacked.extendedConsumers().isEmpty()) {
            silence.end();
        } else {
            silence.endRound(
                    millis,
                    phase == Phase.NONE && !all.isEmpty() && all.stream().allMatch(this::owesAcknowledgement));
        }
    }

    /** Whether a member holds more than a few tasks with a countdown could explain. Redeliveries count too. */
    private boolean owesAcknowledgement(MemberLag lag) {
        return lag.isFull()
                || lag.buffered() > MAX_WAITING_DELIVERIES
                || (lag.isAwaited() && lag.millis() > toleranceMillis);
    }

    private boolean areAllSilent() {
        return silence.millis() >= Math.max(KeyOperations.OVERDUE_MILLIS, STALL * toleranceMillis);
    }

    private boolean isBlocked(UnackedMessages unacked, long nowMillis) {
        long overdueMillis = STALL * toleranceMillis;
        return capacity > 0
                && unacked.extendedConsumers().isEmpty()
                && completedMillis <= nowMillis - overdueMillis
                && interruptions.uninterruptedMillis(nowMillis) >= overdueMillis
                && unacked.entries()
                        .anyMatch(entry -> entry.unsettledMillis(nowMillis) >= overdueMillis
                                && buckets.get(entry.bucket()).count() > 0);
    }

    /** Whether a message was requeued more than once. A single requeue may only mean that its consumer disconnected. */
    private static boolean hasFailed(QueueEntry entry) {
        return Math.max(entry.acquiredCount(), entry.deliveryCount()) > 1;
    }

    private boolean isStuck(Bucket bucket) {
        MessageLine front = bucket.front();
        if (front == null) {
            return false;
        }
        BucketEntry head = front.head();
        return front.shared().isStopped()
                || buckets.order().isGated(front.headPosition())
                || (head == null ? front.isRetry() : hasFailed(head));
    }

    private void countBuffered(QueueEntry entry, Map<ElasticMember, MemberLag> lags) {
        MemberLag holder = lags.get(ElasticMember.of(entry.consumer()));
        if (holder != null) {
            holder.count(
                    ElasticMember.isPassed(entry), buckets.get(entry.bucket()).owner() == holder.member());
        }
    }

    private void examine(QueueEntry entry, boolean isExtended, Map<ElasticMember, MemberLag> lags, long nowMillis) {
        Bucket bucket = buckets.get(entry.bucket());
        MemberLag holder = lags.get(ElasticMember.of(entry.consumer()));
        long heldMillis = entry.unsettledMillis(nowMillis);
        if (isExtended && holder != null) {
            holder.markExtended();
            bucket.demand().setStuck(true);
        } else if (holder == null || ElasticMember.isPassed(entry)) {
            bucket.demand().setStuck(bucket.demand().isStuck() || heldMillis > STALL * toleranceMillis);
        } else if (hasFailed(entry)
                || (heldMillis > toleranceMillis && delaysOnlyItsBucket(holder, bucket, nowMillis))) {
            bucket.demand().setStuck(true);
        } else {
            holder.markAwaited();
            if (entry.acquiredCount() > 0) {
                bucket.demand().setStuck(true); // Its key's messages have waited for the retry, and not for the member.
            } else if (!((BucketEntry) entry).tenant().isRestrained()) {
                holder.waitsWith(bucket, entry.position());
            }
        }
    }

    /**
     * Whether a late delivery says nothing about its holder's speed, because the holder has free capacity and has
     * ignored only a few deliveries. A holder is slow instead if it is still working through them, or if it was also
     * late with its last message and so has a backlog.
     */
    private boolean delaysOnlyItsBucket(MemberLag holder, Bucket bucket, long nowMillis) {
        return capacity > 0
                && !holder.isFull()
                && !holder.member().profile().pattern().hasAcknowledgedSince(nowMillis - toleranceMillis)
                && holder.buffered() <= MAX_WAITING_DELIVERIES
                && (bucket.count() == 0 || holder.member().profile().lastMillis() <= toleranceMillis);
    }

    /** Ends the round for each bucket, and adds its load and lag to its owner. Returns how many buckets had work. */
    private int examineBuckets(Map<ElasticMember, MemberLag> lags, MemberLag unowned, long millis, double weight) {
        int[] withWork = {0};
        buckets.forEach(bucket -> {
            withWork[0] += bucket.demand().endRound(bucket.count() + bucket.unsettled(), millis, weight) ? 1 : 0;
            MemberLag owner = lags.getOrDefault(bucket.responsible(), unowned);
            MemberLag holder = lags.get(ElasticMember.of(bucket.holder()));
            // A bucket that waits for a stalled holder does not yet add to its new owner's load.
            if (holder != null && holder != owner && isStalled(holder)) {
                bucket.demand().setStuck(true);
            } else if (!bucket.demand().isStuck()) {
                owner.own(bucket);
                MessageLine front = bucket.unsettled() == 0 || holder == owner ? bucket.front() : null;
                if (front != null && !front.isRetry()) {
                    owner.waitsWith(bucket, front.headPosition());
                }
            }
        });
        return withWork[0];
    }

    private double decay(long millis) {
        return Math.exp(-(double) millis / (WINDOW * toleranceMillis));
    }

    private double rateWeight(long millis) {
        double weight = 1 - decay(millis);
        rateWeights += weight * (1 - rateWeights);
        return weight / rateWeights;
    }

    private void updateTolerance(List<MemberLag> all, long millis) {
        double[] capacities = all.stream()
                .map(lag -> lag.member().profile())
                .filter(ConsumerProfile::isKnown)
                .mapToDouble(ConsumerProfile::capacity)
                .sorted()
                .toArray();
        capacity = capacities.length == 0 ? capacity : capacities[capacities.length / 2];
        if (roundShortestMillis != Long.MAX_VALUE) {
            double weight = 1 - decay(millis);
            shortestMillis = roundShortestMillis > shortestMillis
                    ? shortestMillis + weight * (roundShortestMillis - shortestMillis)
                    : roundShortestMillis;
            roundShortestMillis = Long.MAX_VALUE;
        }
        double forMessages = capacity == 0 ? 0 : TOLERATED_MESSAGES * 1_000 / capacity;
        double forLatency = Double.isNaN(shortestMillis) ? 0 : TOLERATED_LATENCIES * shortestMillis;
        long measuredMillis = Math.max(ROUND_MILLIS, (long) Math.max(forMessages, forLatency));
        // The capacity of a consumer that hangs keeps falling, so the tolerance would grow as fast as the lag.
        toleranceMillis = hasCompleted ? measuredMillis : Math.min(toleranceMillis, measuredMillis);
    }

    private void judge(MemberLag lag, long nowMillis) {
        ElasticMember member = lag.member();
        ConsumerProfile profile = member.profile();
        boolean isSilent = areAllSilent() || (capacity == 0 && profile.awaitedMillis() >= KeyOperations.OVERDUE_MILLIS);
        lag.judge(profile.isKnown() ? profile.capacity() : capacity, isStalled(lag), isSilent, toleranceMillis);
        member.setHangs(lag.hangs());
        member.setSlow(1_000 / lag.capacity() > SLOW * 1_000 / capacity + AckPattern.CLOCK_MILLIS);
        if (lag.isStalled()) {
            profile.stalled(nowMillis);
        }
        if (lag.isBehind()) {
            member.noteBehind(nowMillis);
        }
    }

    /**
     * Whether a member has owed an acknowledgement for too long. No member is stalled before the queue's first message
     * is completed, because the normal processing time is unknown until then.
     */
    private boolean isStalled(MemberLag lag) {
        return capacity > 0 && lag.member().profile().awaitedMillis() >= STALL * toleranceMillis;
    }
}
