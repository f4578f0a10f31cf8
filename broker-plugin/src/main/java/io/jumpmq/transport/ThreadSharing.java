package io.jumpmq.transport;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether one thread runs all event loops. The loops move to their own threads soon after the shared thread
 * gets busy. They share a thread again only after a longer period of clearly lower load. Not thread-safe; the caller
 * passes the time.
 */
final class ThreadSharing {
    private static final long SPREAD_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long SHARE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

    // The load thresholds for separating the loops and for joining them again, as fractions of one core.
    private static final double BUSY = 0.7;
    private static final double CALM = 0.5;

    private final LongSupplier busyNanos;
    private boolean isShared = true;
    private long since;
    private long busyBefore;

    /**
     * The loops start on one thread.
     *
     * @param busyNanos supplies the total CPU time of all loop threads
     */
    ThreadSharing(LongSupplier busyNanos, long nowNanos) {
        this.busyNanos = busyNanos;
        this.since = nowNanos;
    }

    /**
     * Returns whether the loops should share a thread, and measures the load again when that is due. Call it before
     * each poll of the sockets.
     */
    boolean isShared(long nowNanos) {
        long passed = nowNanos - since;
        if (passed >= (isShared ? SPREAD_AFTER_NANOS : SHARE_AFTER_NANOS)) {
            long busy = busyNanos.getAsLong();
            isShared = busy - busyBefore < passed * (isShared ? BUSY : CALM);
            busyBefore = busy;
            since = nowNanos;
        }
        return isShared;
    }
}
