package io.jumpmq.cluster.replication;

/** Limits how fast a node sends to followers that catch up. Any thread. */
final class CatchUpRate {
    /** After a pause, this much time's worth of bytes may be sent at once. */
    private static final long BURST_MILLIS = 50;

    private long bytesPerSecond = Replicas.DEFAULT_CATCH_UP_RATE;

    /** When all bytes so far will have been paid for. */
    private double paidAtMillis;

    synchronized void limit(long newBytesPerSecond) {
        bytesPerSecond = newBytesPerSecond;
    }

    synchronized void sent(long bytes, long nowMillis) {
        paidAtMillis = Math.max(paidAtMillis, (double) (nowMillis - BURST_MILLIS))
                + 1_000.0 * (double) bytes / (double) bytesPerSecond;
    }

    /** How long to wait before sending more. */
    synchronized long delayMillis(long nowMillis) {
        return Math.max(0, (long) Math.ceil(paidAtMillis) - nowMillis);
    }
}
