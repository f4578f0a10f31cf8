package io.jumpmq.broker.queue.elastic;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one {@link LagMeter} measurement for one member of an elastic queue. Work is counted in messages of
 * average processing time.
 */
final class MemberLag {
    final ElasticMember member;

    /**
     * The buckets that it owns, except those that moving to another member would not help; see {@link
     * BucketDemand#isStuck}.
     */
    final List<BucketLine> lines = new ArrayList<>();

    /**
     * The age of the oldest message that waits for it, in the queue or in its consumer's prefetch buffer. The time
     * until the end of the last {@linkplain Interruptions interruption} does not count.
     */
    long millis;

    /** The work that it can do per second, or a typical member's capacity while its own is unknown. */
    double capacity;

    /** The work that arrives per second in its buckets. */
    double load;

    /** Whether its consumer takes no further message, and the cause is not that the queue is interrupted. */
    final boolean isFull;

    boolean isBehind;

    /** Whether its oldest message arrived before the end of an {@linkplain Interruptions interruption}. */
    boolean isCatchingUp;

    /** Whether more than one of its buckets has a message that has waited longer than the tolerated lag. */
    boolean isWidelyBehind;

    /** Whether it has acknowledged nothing for a long time, although it had messages. */
    boolean isStalled;

    /**
     * Whether the queue is waiting for this member, because it has unacknowledged deliveries or does not take its ready
     * messages.
     */
    boolean isAwaited;

    /**
     * Whether it has acknowledged a delivery while it still holds an earlier one, which suggests that the earlier one
     * hangs in one of its threads.
     */
    boolean hasPassedDelivery;

    /** Its unsettled deliveries that are newer than any that it has acknowledged, so may be in its prefetch buffer. */
    int buffered;

    /** How many of those belong to buckets that another member owns. */
    int bufferedForOthers;

    /** The position and the bucket of its oldest message. */
    long oldestPosition = PositionLine.NONE;

    @Nullable BucketLine oldestLine;

    /** The position of its oldest message in any other bucket. */
    long secondPosition = PositionLine.NONE;

    MemberLag(ElasticMember member, boolean isFull) {
        this.member = member;
        this.isFull = isFull;
        this.isAwaited = isFull;
    }

    void waitsWith(BucketLine line, long position) {
        if (position < oldestPosition) {
            secondPosition = line == oldestLine ? secondPosition : oldestPosition;
            oldestPosition = position;
            oldestLine = line;
        } else if (line != oldestLine) {
            secondPosition = Math.min(secondPosition, position);
        }
    }
}
