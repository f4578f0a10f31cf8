package io.jumpmq.broker.queue.elastic.members;

import java.util.BitSet;

/** A member's failed attempts since its last acknowledgement, from which {@code FailingMembers} judges it. */
public final class FailureStreak {
    /** The buckets in which it has failed. */
    private final BitSet buckets = new BitSet(0);

    /** It includes the attempts before the streak. */
    private final FailureShare share = new FailureShare();

    private boolean isSuspect;
    private boolean isFailing;

    /** When another member first succeeded with a message that this one had failed. */
    private long contradictedMillis = Long.MAX_VALUE;

    private int length;

    // The times of the streak's first and latest failure.
    private long firstMillis;
    private long lastMillis;

    // The times of the first and the latest acknowledgement since the previous streak.
    private long firstSuccessMillis = Long.MAX_VALUE;
    private long lastSuccessMillis = Long.MIN_VALUE;

    public void failed(int bucket, long nowMillis) {
        firstMillis = length == 0 ? nowMillis : firstMillis;
        lastMillis = nowMillis;
        length = Math.min(length, Integer.MAX_VALUE - 1) + 1;
        buckets.set(bucket);
        firstSuccessMillis = Long.MAX_VALUE;
    }

    public void acknowledged(long nowMillis) {
        if (length > 0) {
            length = 0;
            buckets.clear();
            isSuspect = false;
            isFailing = false;
            contradictedMillis = Long.MAX_VALUE;
        }
        firstSuccessMillis = Math.min(firstSuccessMillis, nowMillis);
        lastSuccessMillis = nowMillis;
    }

    /** Notes that another member has succeeded with a redelivered message of this bucket. */
    public void succeededElsewhere(int bucket, long nowMillis) {
        contradictedMillis = buckets.get(bucket) ? Math.min(contradictedMillis, nowMillis) : contradictedMillis;
    }

    /** Marks the member as a suspect. That is proven if the member itself is to blame, and not its messages. */
    public void suspect(boolean isProven) {
        isSuspect = true;
        isFailing |= isProven;
    }

    /** Whether it fails every message while others succeed, whether or not it is known to be the cause. */
    public boolean isSuspect() {
        return isSuspect;
    }

    public boolean isFailing() {
        return isFailing;
    }

    public int length() {
        return length;
    }

    public BitSet buckets() {
        return buckets;
    }

    public FailureShare share() {
        return share;
    }

    /** Whether it has lasted at least this long, and has had a failure since that time. */
    public boolean lasts(long minMillis, long sinceMillis) {
        return lastMillis >= sinceMillis && lastMillis - firstMillis >= minMillis;
    }

    /**
     * Whether another member has succeeded where this one has failed, and this one has failed again since.
     *
     * @param ownsNothing whether it has no bucket left in which it could fail again
     */
    public boolean isContradicted(boolean ownsNothing) {
        return lastMillis > contradictedMillis || (ownsNothing && contradictedMillis != Long.MAX_VALUE);
    }

    /** Whether this member has not failed since its last success, and seldom fails at all. */
    public boolean isHealthy() {
        return length == 0 && !share.isHigh();
    }

    /** Whether this member's latest successes overlap with another's streak. */
    public boolean hasSucceededDuring(FailureStreak other) {
        return firstSuccessMillis <= other.lastMillis && lastSuccessMillis >= other.firstMillis;
    }
}
