package io.jumpmq.store.messages;

import io.jumpmq.store.format.Segment;

/**
 * The disk space that other writes must leave, so that compaction can copy each segment in turn. Without it, the space of
 * deleted messages could not be freed while older ones wait.
 */
record CompactionRoom(SegmentTable segments, MessageIndex index) {
    /**
     * Whether this many bytes suffice. They must take the oldest segment's live records. That segment's file then becomes
     * free, and what is free by then must take any other segment.
     */
    boolean isLeftBy(long bytes) {
        if (bytes >= Math.min(index.liveBytes(), segments.largestBytes())) {
            return true;
        }
        Segment oldest = segments.oldest();
        return bytes - oldest.liveBytes() + oldest.capacity() >= segments.largestBytes();
    }
}
