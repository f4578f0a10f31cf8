package io.jumpmq.transport.shovel;

/**
 * Chooses the prefetch of a {@link RemoteSource}'s consumer. It starts at 1 and may double with each step, as long as
 * that many messages of the recent size fit the shovel's share of memory. It returns to 1 when the destination is slow
 * or the messages have grown.
 */
final class Prefetch {
    /** A destination is slow if it accepts a message more than this long after its delivery. */
    static final long SLOW_MILLIS = 5_000;

    private final int max;
    private int count = 1;
    private double averageBytes;
    private boolean isSlow;

    // The messages that were skipped for want of memory, and will be delivered again.
    private long skipped;
    private long largestSkippedBytes;

    /** @param max the shovel's {@code src-prefetch-count} */
    Prefetch(int max) {
        this.max = max;
    }

    /** The prefetch of the present consumer. */
    int count() {
        return count;
    }

    void set(int newCount) {
        count = newCount;
    }

    void received(long bytes) {
        averageBytes += (bytes - averageBytes) / count;
        if (skipped > 0 && --skipped == 0) {
            largestSkippedBytes = 0;
        }
    }

    /** Until the skipped messages have come again, the largest of them sets the limit, so none is skipped twice. */
    void skipped(long bytes) {
        skipped++;
        largestSkippedBytes = Math.max(largestSkippedBytes, bytes);
    }

    void accepted(long heldMillis) {
        isSlow = heldMillis > SLOW_MILLIS;
    }

    /** The prefetch for the next consumer; {@link #count} if a change is not worth a new consumer. */
    int wanted(long shareBytes) {
        double messageBytes = Math.max(1, Math.max(averageBytes, (double) largestSkippedBytes));
        long fitting = Math.max(1, (long) (shareBytes / messageBytes));
        if (isSlow || count > 2 * fitting) {
            return 1;
        }
        int next = (int) Math.min(Math.min(2L * count, max), fitting);
        return next == max || next > count + count / 4 ? next : count;
    }
}
