package io.jumpmq.broker.queue.stats;

/** Tells from samples whether a backlog shrinks. */
public final class BacklogTrend {
    /** The backlog is compared with its size between one and two of these periods ago. */
    private static final long PERIOD_MILLIS = 5_000;

    // The size of the backlog at the beginning of the current period, and of the one before.
    private long periodMillis = Long.MIN_VALUE;
    private int sizeInPeriod;
    private int sizeBefore;

    /** When the backlog was last found smaller than before, unless it has grown since. */
    private long shrunkAtMillis = Long.MIN_VALUE;

    /** To be called every few seconds. */
    public void sample(int size, long nowMillis) {
        if (nowMillis >= periodMillis + PERIOD_MILLIS) {
            periodMillis = nowMillis;
            sizeBefore = sizeInPeriod;
            sizeInPeriod = size;
        }
        if (size != sizeBefore) {
            shrunkAtMillis = size < sizeBefore ? nowMillis : Long.MIN_VALUE;
        }
    }

    /** Whether the backlog has last changed by getting smaller, and that was not long ago. */
    public boolean isShrinking(long nowMillis) {
        return shrunkAtMillis > nowMillis - LateMessage.LATE_MILLIS;
    }
}
