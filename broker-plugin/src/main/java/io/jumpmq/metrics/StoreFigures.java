package io.jumpmq.metrics;

/**
 * A store's statistics, for operators. The values may be slightly stale, and need not be from the same instant.
 *
 * @param segments the number of segment files
 * @param diskBytes their total size
 * @param liveBytes the part of that size that live messages take
 * @param unflushedBytes the size of the submitted data that is not durable yet
 * @param lowOnDisk whether publishers are blocked for lack of disk space
 * @param damagedMessages the number of unreadable messages
 * @param failed whether the disk has failed, after which nothing is confirmed
 * @param messages the counts of written and read messages
 * @param disk the counts of disk operations
 */
public record StoreFigures(
        int segments,
        long diskBytes,
        long liveBytes,
        long unflushedBytes,
        boolean lowOnDisk,
        int damagedMessages,
        boolean failed,
        StoreCounters messages,
        DiskCounters disk) {
    /** The statistics of a node without a store. */
    public static final StoreFigures NONE =
            new StoreFigures(0, 0, 0, 0, false, 0, false, new StoreCounters(), new DiskCounters());
}
