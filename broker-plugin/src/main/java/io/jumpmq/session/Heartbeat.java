package io.jumpmq.session;

/**
 * Tracks the last read from and the last write to a client, to decide when a heartbeat is due and when the client has
 * timed out. No timeout applies until one has been negotiated.
 */
public final class Heartbeat {
    private static final long TICK_MILLIS = 1_000;

    /** A longer gap between two ticks means that the broker itself was stalled. */
    private static final long MAX_TICK_MILLIS = 2 * TICK_MILLIS;

    private long silenceMillis;
    private long intervalMillis;
    private long lastReadMillis;
    private long lastWrittenMillis;
    private long lastTickMillis;

    public Heartbeat(long nowMillis) {
        lastReadMillis = nowMillis;
        lastWrittenMillis = nowMillis;
        lastTickMillis = nowMillis;
    }

    /**
     * Sets the negotiated times.
     *
     * @param newSilenceMillis how long the client may be silent; 0 for no limit
     * @param newIntervalMillis the longest gap that the client expects between the broker's frames; 0 for no heartbeats
     */
    public void agree(long newSilenceMillis, long newIntervalMillis) {
        silenceMillis = newSilenceMillis;
        intervalMillis = newIntervalMillis;
    }

    /** The longest gap that the client expects between the broker's frames; 0 for no heartbeats. */
    public long intervalMillis() {
        return intervalMillis;
    }

    /** Restarts the client's timeout, because bytes have arrived or because the broker is not reading the socket. */
    public void read(long nowMillis) {
        lastReadMillis = nowMillis;
    }

    /** Records a write to the client. */
    public void wrote(long nowMillis) {
        lastWrittenMillis = nowMillis;
    }

    /**
     * Advances the time; must be called about once a second. Time in which the socket was not read, or this loop was
     * stalled, does not count towards the client's timeout.
     */
    public void tick(long nowMillis, boolean isRead) {
        long lateMillis = Math.max(0, nowMillis - lastTickMillis - MAX_TICK_MILLIS);
        lastReadMillis = isRead ? Math.min(nowMillis, lastReadMillis + lateMillis) : nowMillis;
        lastTickMillis = nowMillis;
    }

    /** Whether the client has been silent for longer than its timeout. */
    public boolean isMissed(long nowMillis) {
        return silenceMillis > 0 && nowMillis - lastReadMillis > silenceMillis;
    }

    /**
     * Whether the client fell silent within one of its heartbeats of this time. A client that still sent a heartbeat
     * later was not stopped by what began then. Neither was one that had already missed a heartbeat, and that holds for
     * every client behind a failed network by the time the first of them times out.
     */
    boolean stoppedAt(long millis) {
        return Math.abs(millis - lastReadMillis) <= silenceMillis / 2;
    }

    /**
     * Whether a heartbeat must be sent: half the interval has passed, or all of it will have passed by the next tick.
     */
    public boolean isDue(long nowMillis) {
        return intervalMillis > 0
                && nowMillis - lastWrittenMillis >= Math.min(intervalMillis / 2, intervalMillis - TICK_MILLIS);
    }
}
