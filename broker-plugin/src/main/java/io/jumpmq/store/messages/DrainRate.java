package io.jumpmq.store.messages;

import java.util.concurrent.TimeUnit;

/** Measures how fast the messages of a segment, or of the whole log, are being deleted. */
final class DrainRate {
    private final int windowSeconds;
    private long liveBytes;
    private long window;

    /** The bytes that were deleted in the current window, and in the one before it. */
    private long current;

    private long previous;

    DrainRate(int windowSeconds) {
        this.windowSeconds = windowSeconds;
    }

    /** Counts by how much the live bytes have fallen since the last call. */
    void measure(long liveBytesNow, long nowNanos) {
        long now = Math.floorDiv(nowNanos, TimeUnit.SECONDS.toNanos(windowSeconds));
        if (now != window) {
            previous = now == window + 1 ? current : 0;
            current = 0;
            window = now;
        }
        current += Math.max(0, liveBytes - liveBytesNow);
        skip(liveBytesNow);
    }

    /** Does not count the fall since the last call, because no consumer has caused it. */
    void skip(long liveBytesNow) {
        liveBytes = liveBytesNow;
    }

    long bytesPerSecond() {
        return Math.max(current, previous) / windowSeconds;
    }
}
