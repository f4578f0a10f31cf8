package io.jumpmq.store.messages;

import io.jumpmq.store.format.Segment;
import java.util.concurrent.TimeUnit;

/** Measures how fast the messages of the oldest segment are being deleted. */
final class DrainRate {
    private static final long WINDOW_SECONDS = 2;

    private long segment;
    private long liveBytes;
    private long window;

    /** The bytes that were deleted in the current window, and in the one before it. */
    private long current;

    private long previous;

    /** Counts what the segment has lost since the last call. */
    void measure(Segment oldest, long nowNanos) {
        long now = Math.floorDiv(nowNanos, TimeUnit.SECONDS.toNanos(WINDOW_SECONDS));
        if (now != window) {
            previous = now == window + 1 ? current : 0;
            current = 0;
            window = now;
        }
        if (oldest.number == segment) {
            current += Math.max(0, liveBytes - oldest.liveBytes());
        }
        skip(oldest);
    }

    /** Does not count what the segment has lost since the last call, because compaction has copied it. */
    void skip(Segment oldest) {
        segment = oldest.number;
        liveBytes = oldest.liveBytes();
    }

    long bytesPerSecond() {
        return Math.max(current, previous) / WINDOW_SECONDS;
    }
}
