package io.jumpmq.cluster.replication;

import io.jumpmq.broker.runtime.TransferLimits;

/**
 * Limits how fast a node sends to followers that catch up: by bytes per second, and by the time that its reads take. They take
 * longer when the disk or the processors are busy, so catch-up yields to clients. Any thread.
 */
final class CatchUpRate {
    /** After a pause, this much time's worth of bytes may be sent at once. */
    private static final long BURST_MILLIS = 5;

    /** The pause after a read, as a multiple of its duration. */
    private static final int PAUSE_FACTOR = 7;

    /** One stalled read must not stop catch-up for long. */
    private static final long MAX_PAUSE_MILLIS = 100;

    private long bytesPerSecond = Replicas.DEFAULT_CATCH_UP_RATE;

    /** The time at which the rate limit has covered all bytes so far. */
    private double paidAtMillis;

    synchronized void limit(long newBytesPerSecond) {
        bytesPerSecond = newBytesPerSecond;
    }

    /**
     * Counts one read. A small one causes only its share of the pause, so that thousands of short queues do not take minutes.
     *
     * @param growthBytes what the queue has added since its last read. Twice as much causes no pause, so that the follower gains on
     *     the leader
     */
    synchronized void sent(long bytes, long growthBytes, long readNanos, long nowMillis) {
        double share = Math.min(1, (double) (bytes - 2 * growthBytes) / TransferLimits.DEFAULT.readBytes());
        double byTime = share * Math.min(PAUSE_FACTOR * (double) readNanos / 1e6, MAX_PAUSE_MILLIS);
        double byRate = 1_000.0 * (double) bytes / (double) bytesPerSecond;
        paidAtMillis = Math.max(paidAtMillis, (double) (nowMillis - BURST_MILLIS)) + Math.max(byRate, byTime);
    }

    /** How long to wait before sending more. */
    synchronized long delayMillis(long nowMillis) {
        return Math.max(0, (long) Math.ceil(paidAtMillis) - nowMillis);
    }
}
