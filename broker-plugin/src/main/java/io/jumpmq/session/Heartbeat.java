package io.jumpmq.session;

/** When a client was heard last and spoken to last. Until an interval is agreed on, silence means nothing. */
public final class Heartbeat {
    private static final long TICK_MILLIS = 1_000;

    /** Ticks that come this late after the one before came late because of us. */
    private static final long MAX_TICK_MILLIS = 2 * TICK_MILLIS;

    private long silenceMillis;
    private long intervalMillis;
    private long lastReadMillis;
    private long lastWrittenMillis;
    private long lastTickMillis;

    /** Of a client that is there from now on. */
    public Heartbeat(long nowMillis) {
        lastReadMillis = nowMillis;
        lastWrittenMillis = nowMillis;
        lastTickMillis = nowMillis;
    }

    /**
     * From now on.
     *
     * @param newSilenceMillis how long the client may be silent; 0: for ever
     * @param newIntervalMillis how often it wants to hear something, or a little more seldom; 0: it does not
     */
    public void agree(long newSilenceMillis, long newIntervalMillis) {
        silenceMillis = newSilenceMillis;
        intervalMillis = newIntervalMillis;
    }

    /** How often the client wants to hear something; 0: it does not. */
    public long intervalMillis() {
        return intervalMillis;
    }

    /** It was heard; or is not read, and what we do not read we cannot miss. */
    public void read(long nowMillis) {
        lastReadMillis = nowMillis;
    }

    /** It was told something. */
    public void wrote(long nowMillis) {
        lastWrittenMillis = nowMillis;
    }

    /** To be called about every second: a client is not silent while it is not read, or while this loop came to nothing. */
    public void tick(long nowMillis, boolean isRead) {
        long lateMillis = Math.max(0, nowMillis - lastTickMillis - MAX_TICK_MILLIS);
        lastReadMillis = isRead ? Math.min(nowMillis, lastReadMillis + lateMillis) : nowMillis;
        lastTickMillis = nowMillis;
    }

    /** Whether the client is gone. */
    public boolean isMissed(long nowMillis) {
        return silenceMillis > 0 && nowMillis - lastReadMillis > silenceMillis;
    }

    /** Whether the client would miss us soon, or before the next tick. */
    public boolean isDue(long nowMillis) {
        return intervalMillis > 0
                && nowMillis - lastWrittenMillis >= Math.min(intervalMillis / 2, intervalMillis - TICK_MILLIS);
    }
}
