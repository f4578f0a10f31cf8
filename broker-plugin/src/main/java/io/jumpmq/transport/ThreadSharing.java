package io.jumpmq.transport;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether one thread does for all loops. They spread soon when it gets busy, and come together again only after a while in
 * which all of them had clearly less to do than that. Not thread-safe; it has no clock of its own.
 */
final class ThreadSharing {
    private static final long SPREAD_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long SHARE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

    // Parts of one processor.
    private static final double BUSY = 0.7;
    private static final double CALM = 0.5;

    private final LongSupplier busyNanos;
    private boolean isShared = true;
    private long since;
    private long busyBefore;

    /**
     * Loops begin on one thread.
     *
     * @param busyNanos how long all their threads have worked, in nanoseconds of a processor
     */
    ThreadSharing(LongSupplier busyNanos, long nowNanos) {
        this.busyNanos = busyNanos;
        this.since = nowNanos;
    }

    /** To be asked in each round. */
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
