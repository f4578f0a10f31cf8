package io.jumpmq.cluster.failover;

/**
 * Detects that this process was paused for so long that the cluster may have declared it down, and given its queues and
 * deliveries to others. The catalog's loop reports that it is running; any thread may query.
 */
public final class Stalls {
    static final long NEVER = Long.MIN_VALUE;

    /**
     * A longer pause is a stall. This is below the failure timeout of 2 s, since the last heartbeat before a stall may
     * be 250 ms old.
     */
    private static final long STALL_MILLIS = 1_500;

    private volatile long runningMillis = NEVER;
    private volatile long wokeMillis = NEVER;

    /** Records that the process is running. Call it at least once a second. */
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
     * Returns the time at which the last stall ended: what this process learned before then may be outdated. Returns
     * {@link #NEVER} if no stall has ended within {@link FailoverQueue#TIMEOUT_MILLIS}, because in that time the
     * process notices every replaced leader and broken lane.
     */
    long outdatedBefore(long nowMillis) {
        if (isStalled(nowMillis)) {
            // The stall is still going on, or has just ended and the catalog's loop has not run since.
            return nowMillis - STALL_MILLIS;
        }
        long woke = wokeMillis;
        return woke > nowMillis - FailoverQueue.TIMEOUT_MILLIS ? woke : NEVER;
    }
}
