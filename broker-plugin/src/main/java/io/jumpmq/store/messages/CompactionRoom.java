package io.jumpmq.store.messages;

import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Supply;

/**
 * The disk space that other writes must leave, so that compaction can copy each segment in turn. Without it, the space of
 * deleted messages could not be freed while older ones wait. The parameter {@code active} is the segment that is written to.
 */
record CompactionRoom(SegmentTable segments, MessageIndex index, Supply supply, SegmentSizes sizes) {
    /**
     * Whether a message of this size leaves the room. Only whole files count, because they are allocated in advance, where
     * another program cannot take them. Other records use some of the room meanwhile.
     */
    boolean isLeftByMessage(Segment active, int size) {
        return isLeftByRecord(active, size + sizes.reserved(), true);
    }

    /** Whether a record that consumers need leaves the room. Free space counts too. */
    boolean isLeftByNote(Segment active, int size) {
        return isLeftByRecord(active, size, false);
    }

    /** Whether even deletions have to wait, or soon will, because compaction needs the remaining space. */
    boolean isHoldingNotes(Segment active) {
        return !isLeftByNote(active, sizes.reservedForRanges());
    }

    /** The share of the node's other files never counts, because a restart turns it into free space. */
    private boolean isLeftByRecord(Segment active, int size, boolean countsWholeFiles) {
        boolean fits = size <= active.unusedBytes();
        long inFile = fits ? active.unusedBytes() : sizes.fileBytes(size);
        long outside = supply.spareBytes() - (fits ? 0 : inFile);
        outside -= countsWholeFiles ? Math.floorMod(outside, sizes.usualBytes()) : 0;
        long counted = outside - Math.min(sizes.otherFilesBytes(), Math.max(0, outside));
        return (fits && segments.count() == 1) || isLeftBy(counted + inFile - size - sizes.reserved());
    }

    /**
     * Whether this many bytes suffice. They must take the oldest segment's live records. That segment's file then becomes
     * free, and what is free by then must take any other segment.
     */
    boolean isLeftBy(long bytes) {
        if (bytes >= bytesForAnySegment()) {
            return true;
        }
        Segment oldest = segments.oldest();
        return bytes - oldest.liveBytes() + oldest.capacity() >= segments.largestBytes();
    }

    private long bytesForAnySegment() {
        return Math.min(index.liveBytes(), segments.largestBytes());
    }

    /** Whether the space suffices for copies of this many bytes. */
    boolean takesCopies(Segment active, long bytes) {
        return active.unusedBytes() + supply.spareBytes() >= bytes + sizes.reservedForRanges();
    }

    /**
     * How much of the room lies outside the active segment. That segment's unused end does not count beside a file above the
     * usual size, or the {@link CompactionReserve} would shrink and grow again with each new segment.
     */
    long bytesOutside(Segment active) {
        return segments.largestBytes() > sizes.usualBytes()
                ? bytesForAnySegment() + sizes.reserved() + sizes.otherFilesBytes()
                : Math.min(index.liveBytes() + sizes.reserved(), sizes.usualBytes()) - active.unusedBytes();
    }
}
