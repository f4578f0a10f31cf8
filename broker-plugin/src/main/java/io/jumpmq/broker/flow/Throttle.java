package io.jumpmq.broker.flow;

/**
 * The rate that all connections of one loop share for what they publish to throttled queues: a hundred of them outrun a consumer no
 * more than one does. Belongs to the loop.
 */
public final class Throttle {
    private static final long BYTES_PER_MILLI = 64 << 10;
    private static final long MIN_PAUSE_MILLIS = 2;

    /** A connection that is not read is not heard acknowledging, either. */
    private static final long MAX_PAUSE_MILLIS = 200;

    /** Published ahead of the rate. */
    private long owedBytes;

    private long askedMillis;

    /**
     * How long a connection is not read that has just published to throttled queues, in milliseconds.
     *
     * @param bytes how much, of {@link io.jumpmq.broker.message.Message#footprint}
     */
    public long pauseMillis(long bytes, long nowMillis) {
        long left = Math.max(0, owedBytes - (nowMillis - askedMillis) * BYTES_PER_MILLI);
        owedBytes = Math.min(left + bytes, MAX_PAUSE_MILLIS * BYTES_PER_MILLI);
        askedMillis = nowMillis;
        return Math.max(MIN_PAUSE_MILLIS, owedBytes / BYTES_PER_MILLI);
    }
}
