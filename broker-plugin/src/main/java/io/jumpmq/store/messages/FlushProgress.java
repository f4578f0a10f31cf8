package io.jumpmq.store.messages;

import io.jumpmq.store.format.DualSlotFile;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Commit;
import java.io.IOException;

/**
 * Tracks how far the message log is flushed, and records that offset on disk for recovery. The flushing thread updates
 * it, and the writing thread reads it.
 */
final class FlushProgress {
    private final DualSlotFile watermark;
    private volatile long segment;
    private volatile long end;

    FlushProgress(DualSlotFile watermark) {
        this.watermark = watermark;
    }

    /**
     * Records that the log is flushed up to this commit's offset, unless a later offset is already recorded.
     * Thread-safe.
     */
    synchronized void flushed(Commit commit) throws IOException {
        assert commit.isFlushed()
                : commit + " is reported, but flushed only up to "
                        + commit.segment().flushedEnd();
        if (covers(commit)) {
            return;
        }
        watermark.write(commit.segment().number, commit.end());
        // Set first, or a reader could pair the new segment with the old offset.
        end = commit.end();
        segment = commit.segment().number;
    }

    /** The flushed offset in this segment if it is the most recently flushed one; otherwise 0. */
    long endIn(Segment asked) {
        return segment == asked.number ? end : 0;
    }

    /** Whether data in a later segment has been flushed. */
    boolean isBeyond(Segment asked) {
        return segment > asked.number;
    }

    boolean covers(Commit commit) {
        return isBeyond(commit.segment()) || (segment == commit.segment().number && end >= commit.end());
    }

    void close() throws IOException {
        watermark.close();
    }
}
