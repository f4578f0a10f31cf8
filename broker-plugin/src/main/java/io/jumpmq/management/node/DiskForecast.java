package io.jumpmq.management.node;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Tells from samples of the free space whether a disk will soon reach its limit. Not thread-safe. */
public final class DiskForecast {
    /** The warning begins when the limit is less than this far ahead. */
    private static final long HORIZON_MILLIS = 30 * 60_000;

    /** The trend is measured over this time. */
    private static final long WINDOW_MILLIS = 5 * 60_000;

    /** There is no trend before the samples span this time, or if the free space has not shrunk within it. */
    private static final long RECENT_MILLIS = 60_000;

    /** Without a trend, the warning begins when the limit itself, or at most this much, is left above the limit. */
    private static final long MAX_MARGIN_BYTES = 1 << 30;

    /**
     * Free space that is close to its limit.
     *
     * @param millisLeft until the limit is reached; null if the free space does not shrink */
    public record Shortage(
            long freeBytes, long limitBytes, @Nullable Long millisLeft) {}

    private record Sample(long millis, long freeBytes) {}

    private final ArrayDeque<Sample> samples = new ArrayDeque<>();

    /** Returns null if the disk is not short of space. */
    @Nullable Shortage sample(long nowMillis, long freeBytes, long limitBytes) {
        samples.removeIf(sample -> sample.millis < nowMillis - WINDOW_MILLIS);
        samples.add(new Sample(nowMillis, freeBytes));
        long spareBytes = Math.max(0, freeBytes - limitBytes);
        Long millisLeft = millisToUse(spareBytes);
        boolean isSoon = millisLeft != null && millisLeft < HORIZON_MILLIS;
        return isSoon || spareBytes < Math.min(limitBytes, MAX_MARGIN_BYTES)
                ? new Shortage(freeBytes, limitBytes, isSoon ? millisLeft : null)
                : null;
    }

    /** It takes the slower of the long and the recent trend, so that one burst causes no warning for long. */
    private @Nullable Long millisToUse(long bytes) {
        Sample last = samples.getLast();
        return samples.stream()
                .filter(sample -> sample.millis <= last.millis - RECENT_MILLIS)
                .reduce((earlier, later) -> later)
                .map(recent -> Math.min(bytesPerMilli(samples.getFirst(), last), bytesPerMilli(recent, last)))
                .filter(rate -> rate > 0)
                .map(rate -> (long) (bytes / rate))
                .orElse(null);
    }

    private static double bytesPerMilli(Sample from, Sample to) {
        return (double) (from.freeBytes - to.freeBytes) / (to.millis - from.millis);
    }
}
