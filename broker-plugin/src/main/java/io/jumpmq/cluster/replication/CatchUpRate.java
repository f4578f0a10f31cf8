package io.jumpmq.cluster.replication;

import io.jumpmq.broker.runtime.TransferLimits;

/**
 * Limits how fast a node sends to followers that catch up: by bytes per second, and by the time that its reads take.
 * Reads take longer when the disk or the processors are busy, so catch-up yields to clients. Thread-safe.
 */
final class CatchUpRate {
    /** After an idle time, a burst of this many milliseconds' worth of the byte rate may be sent at once. */
    private static final long BURST_MILLIS = 5;

    /** The pause after a read from the store, as a multiple of the time that the read took. */
    private static final int PAUSE_FACTOR = 7;

    /** The longest pause after a read, so that one stalled read does not stop catch-up for long. */
    private static final long MAX_PAUSE_MILLIS = 100;

    private long bytesPerSecond = Replicas.DEFAULT_CATCH_UP_RATE;

    /** The earliest time at which more may be sent. */
    private double paidAtMillis;

    synchronized void limit(long newBytesPerSecond) {
        bytesPerSecond = newBytesPerSecond;
    }

    /**
     * Records a read that was sent, and delays the next one accordingly. A read of less than the full size causes a
     * proportionally shorter pause, so that thousands of short queues do not take minutes.
     *
     * @param growthBytes how much the queue has grown since its last read. Up to twice this much is limited only by the
     *     byte rate, so that the follower gains on the leader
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
