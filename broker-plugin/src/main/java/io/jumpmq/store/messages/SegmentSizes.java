package io.jumpmq.store.messages;

import io.jumpmq.store.format.Segment;

/**
 * How large a segment's file is, and how much of it messages must leave to other records.
 *
 * @param usualBytes the size of a file whose records all fit
 */
record SegmentSizes(long usualBytes) {
    private static final int MIN_FIRST_BYTES = 512 << 10;
    private static final int MAX_RESERVED = 1 << 20;
    private static final int RESERVED_SHARE = 16;
    private static final int RANGE_SHARE = 4;
    private static final int OTHER_FILES_SHARE = 16;

    /** The space that is reserved for records other than messages, so that deletions fit when messages do not. */
    int reserved() {
        return (int) Math.min(MAX_RESERVED, usualBytes / RESERVED_SHARE);
    }

    /**
     * The part of the reserved space that only range deletions, as of a purge, may use. Such a deletion must be written before
     * the segments that it empties are deleted, or a crash could bring back some of its messages without the others.
     */
    int reservedForRanges() {
        return reserved() / RANGE_SHARE;
    }

    /** The free space that the log leaves to the catalog and the node's other files. */
    long otherFilesBytes() {
        return usualBytes / OTHER_FILES_SHARE;
    }

    /** Whether a start on a full disk may halve a first segment of this size. */
    boolean mayHalveFirst(long size) {
        return size / 2 >= Math.min(MIN_FIRST_BYTES, 2L * reserved());
    }

    /** The size of a new file that can hold this many bytes. */
    long fileBytes(int needed) {
        return Math.max(usualBytes, needed + 2L * Segment.HEAD_BYTES + reserved());
    }
}
