package io.jumpmq.cluster.failover;

/**
 * Notices that this process has not run for so long that the cluster may have declared it down, and given its queues and
 * deliveries to others. The loop that keeps in touch with the cluster reports; any thread may ask.
 */
public final class Stalls {
    static final long NEVER = Long.MIN_VALUE;

    /** Below the failure timeout of 2 s, since the last heartbeat before a stall may be 250 ms old. */
    private static final long STALL_MILLIS = 1_500;

    private volatile long runningMillis = NEVER;
    private volatile long wokeMillis = NEVER;

    /** To be called at least once a second. */
    public void noteRunning(long nowMillis) {
        if (isStalled(nowMillis)) {
            wokeMillis = nowMillis;
        }
        runningMillis = nowMillis;
    }

    private boolean isStalled(long nowMillis) {
        long running = runningMillis;
        return running != NEVER && nowMillis - running > STALL_MILLIS;
    }

    /**
     * What this process learned before the returned time may be outdated by a stall; {@link #NEVER} if nothing is. A stall
     * counts until every replaced leader and broken lane has timed out.
     */
    long outdatedBefore(long nowMillis) {
        if (isStalled(nowMillis)) {
            return nowMillis - STALL_MILLIS; // The reporting loop has not run yet.
        }
        long woke = wokeMillis;
        return woke > nowMillis - FailoverQueue.TIMEOUT_MILLIS ? woke : NEVER;
    }
}
