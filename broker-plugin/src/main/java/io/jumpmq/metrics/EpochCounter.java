package io.jumpmq.metrics;

import java.util.concurrent.atomic.LongAdder;

/**
 * A counter with two values: the total, and the count since the current epoch began. The caller supplies the epoch,
 * such as that of the ring whose messages are counted. Any thread may count; an increment for an outdated epoch is
 * added to the current one.
 */
public final class EpochCounter {
    private final LongAdder total = new LongAdder();
    private volatile long epoch;
    private volatile long before;

    /** Adds one in this epoch. */
    public void count(long nowEpoch) {
        if (nowEpoch != epoch) {
            turn(nowEpoch);
        }
        total.increment();
    }

    private synchronized void turn(long nowEpoch) {
        if (nowEpoch > epoch) {
            before = total.sum();
            epoch = nowEpoch;
        }
    }

    /** The count over all epochs. */
    public long total() {
        return total.sum();
    }

    /** The count since the given epoch began, which must be the current one. */
    public long since(long nowEpoch) {
        return epoch == nowEpoch ? total.sum() - before : 0;
    }
}
