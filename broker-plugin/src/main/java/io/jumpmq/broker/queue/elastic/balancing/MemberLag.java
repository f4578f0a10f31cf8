package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of one {@link LagMeter} measurement for one member of an elastic queue, or for the buckets that no member with
 * a consumer owns. Work is counted in messages of average processing time.
 */
public final class MemberLag {
    private final @Nullable ElasticMember member;
    private final List<Bucket> buckets = new ArrayList<>();
    private final boolean isFull;
    private boolean isAwaited;
    private boolean hasPassedDelivery;
    private boolean isExtended;
    private int buffered;
    private int bufferedForOthers;
    private double load;

    // The position and the bucket of its oldest message, and the position of its oldest in any other bucket.
    private long oldestPosition = PositionList.NONE;
    private @Nullable Bucket oldestBucket;
    private long secondPosition = PositionList.NONE;

    private long millis;
    private long secondMillis;
    private boolean isCatchingUp;
    private double capacity;
    private boolean isStalled;
    private boolean isSilent;
    private long toleranceMillis;

    MemberLag(@Nullable ElasticMember member, boolean isFull) {
        this.member = member;
        this.isFull = isFull;
        this.isAwaited = isFull;
    }

    // Measuring.

    void own(Bucket bucket) {
        buckets.add(bucket);
        load += bucket.demand().load();
    }

    /** Counts one of its unsettled deliveries. */
    void count(boolean isPassed, boolean ownsBucket) {
        hasPassedDelivery |= isPassed;
        buffered += isPassed ? 0 : 1;
        bufferedForOthers += isPassed || ownsBucket ? 0 : 1;
    }

    void markExtended() {
        isExtended = true;
    }

    void markAwaited() {
        isAwaited = true;
    }

    void waitsWith(Bucket bucket, long position) {
        if (position < oldestPosition) {
            secondPosition = bucket == oldestBucket ? secondPosition : oldestPosition;
            oldestPosition = position;
            oldestBucket = bucket;
        } else if (bucket != oldestBucket) {
            secondPosition = Math.min(secondPosition, position);
        }
    }

    /** Finds the ages of its oldest messages, once all have been counted. */
    void age(ArrivalTimes arrivals, long uninterruptedMillis, long nowMillis) {
        long ageMillis = arrivals.ageMillis(oldestPosition, nowMillis);
        millis = Math.min(ageMillis, uninterruptedMillis);
        secondMillis = Math.min(arrivals.ageMillis(secondPosition, nowMillis), uninterruptedMillis);
        isCatchingUp = ageMillis > uninterruptedMillis;
    }

    /**
     * @param silent whether its first acknowledgement is overdue while the normal processing time is unknown, or the
     *     whole queue's {@link Silence} has lasted too long
     */
    void judge(double work, boolean stalls, boolean silent, long tolerance) {
        isSilent = silent;
        capacity = work;
        isStalled = stalls;
        toleranceMillis = tolerance;
    }

    // The results.

    public ElasticMember member() {
        return Objects.requireNonNull(member);
    }

    /** The buckets that it owns, except those that are stuck. */
    public List<Bucket> buckets() {
        return buckets;
    }

    /** The work that arrives per second in its buckets. */
    public double load() {
        return load;
    }

    /** The work that it can do per second, or a typical member's capacity while its own is unknown. */
    public double capacity() {
        return capacity;
    }

    /**
     * The age of the oldest message that waits for it, in the queue or in its consumer's prefetch buffer. The time
     * until the end of the last {@linkplain Interruptions interruption} does not count.
     */
    public long millis() {
        return millis;
    }

    long oldestPosition() {
        return oldestPosition;
    }

    public @Nullable Bucket oldestBucket() {
        return oldestBucket;
    }

    /** Whether its consumer has no room. It is false during a pause, an outage and its recovery, which explain any wait. */
    boolean isFull() {
        return isFull;
    }

    /** Whether the queue waits for it, because it has unacknowledged deliveries or does not take its ready messages. */
    public boolean isAwaited() {
        return isAwaited;
    }

    public boolean isBehind() {
        return millis > toleranceMillis || isStalled;
    }

    /** Whether more than one of its buckets has a message that has waited longer than the tolerated lag. */
    public boolean isWidelyBehind() {
        return secondMillis > toleranceMillis;
    }

    /** Whether its oldest message arrived before the end of an interruption. */
    public boolean isCatchingUp() {
        return isCatchingUp;
    }

    /** Whether it has acknowledged nothing for a long time, although it had messages. */
    public boolean isStalled() {
        return isStalled;
    }

    /** Whether it is stalled or silent, and it has not asked for the time. */
    public boolean hangs() {
        return (isStalled || isSilent) && !isExtended;
    }

    /** Whether it is clearly slower than the typical member, and has not asked for the time. */
    public boolean isSlow() {
        return member().isSlow() && !isExtended;
    }

    /** Whether it holds a delivery and has acknowledged a later one, which suggests that one of its threads hangs. */
    boolean hasPassedDelivery() {
        return hasPassedDelivery;
    }

    /** Its unsettled deliveries that are newer than any that it has acknowledged, so may be in its prefetch buffer. */
    public int buffered() {
        return buffered;
    }

    /** How many of those belong to buckets that another member owns. */
    public int bufferedForOthers() {
        return bufferedForOthers;
    }
}
