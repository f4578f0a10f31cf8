package io.jumpmq.broker.queue.elastic;

import java.util.BitSet;

/** A member's failed attempts since its last acknowledgement, from which {@link FailingMembers} judges it. */
final class FailureStreak {
    /** What the streak says about the member. */
    enum Judgement {
        NONE,
        /** Other members do not fail, but the messages may be to blame. */
        SUSPECT,
        /** The member itself is to blame. */
        FAILING
    }

    /** The buckets in which it has failed. */
    final BitSet buckets = new BitSet(0);

    /** It includes the attempts before the streak. */
    final FailureShare share = new FailureShare();

    Judgement judgement = Judgement.NONE;

    /** When another member first succeeded with a message that this one had failed. */
    long contradictedMillis = Long.MAX_VALUE;

    int length;

    // The times of the streak's first and latest failure.
    long firstMillis;
    long lastMillis;

    // The times of the first and the latest acknowledgement since the previous streak.
    private long firstSuccessMillis = Long.MAX_VALUE;
    private long lastSuccessMillis = Long.MIN_VALUE;

    void failed(int bucket, long nowMillis) {
        firstMillis = length == 0 ? nowMillis : firstMillis;
        lastMillis = nowMillis;
        length = Math.min(length, Integer.MAX_VALUE - 1) + 1;
        buckets.set(bucket);
        firstSuccessMillis = Long.MAX_VALUE;
    }

    void acknowledged(long nowMillis) {
        if (length > 0) {
            length = 0;
            buckets.clear();
            judgement = Judgement.NONE;
            contradictedMillis = Long.MAX_VALUE;
        }
        firstSuccessMillis = Math.min(firstSuccessMillis, nowMillis);
        lastSuccessMillis = nowMillis;
    }

    /** Whether this member has not failed since its last success, and seldom fails at all. */
    boolean isHealthy() {
        return length == 0 && !share.isHigh();
    }

    /** Whether this member's latest successes overlap with another's streak. */
    boolean hasSucceededDuring(FailureStreak other) {
        return firstSuccessMillis <= other.lastMillis && lastSuccessMillis >= other.firstMillis;
    }
}
