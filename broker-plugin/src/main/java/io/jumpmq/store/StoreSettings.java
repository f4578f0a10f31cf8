package io.jumpmq.store;

import io.jumpmq.value.PublicApi;
import java.time.Duration;

/**
 * The settings of the message store.
 *
 * @param segmentBytes the size of a segment file
 * @param flushEvery the interval between flushes; if it is zero, every message is flushed before its confirm. Otherwise
 *     a crash of the machine (not just the process) may lose the messages confirmed since the last flush
 * @param diskFreeLimitBytes publishers are blocked while the disk has less free space than this
 * @param maxUnflushedBytes publishers are blocked while more than this waits to be flushed
 * @param onDamage what a queue does when it reaches an unreadable message
 */
@PublicApi
public record StoreSettings(
        long segmentBytes, Duration flushEvery, long diskFreeLimitBytes, long maxUnflushedBytes, OnDamage onDamage) {
    /** What a queue does when it reaches an unreadable message. */
    @PublicApi
    public enum OnDamage {
        /** The queue quarantines the message and continues with the next one. */
        QUARANTINE,
        /** The queue delivers nothing more until it is purged. */
        STOP
    }

    /** The defaults. As in RabbitMQ, publishers are blocked below 50 MB of free disk space. */
    public static final StoreSettings DEFAULT =
            new StoreSettings(64L << 20, Duration.ZERO, 50_000_000, 64L << 20, OnDamage.QUARANTINE);

    private static final long MIN_SEGMENT = 4L << 20;
    private static final long MAX_SEGMENT = 1L << 30;

    public StoreSettings {
        if (segmentBytes < MIN_SEGMENT || segmentBytes > MAX_SEGMENT) {
            throw new IllegalArgumentException("the segment size must be between " + MIN_SEGMENT + " and " + MAX_SEGMENT
                    + " bytes, not " + segmentBytes);
        }
    }
}
