package io.jumpmq.store.messages;

import io.jumpmq.store.format.DualSlotFile;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Commit;
import java.io.IOException;

/** Up to where the log is flushed: told by whoever flushes, noted in the directory, asked by whoever writes. */
final class FlushProgress {
    private final DualSlotFile watermark;
    private volatile long segment;
    private volatile long end;

    FlushProgress(DualSlotFile watermark) {
        this.watermark = watermark;
    }

    /** Something was flushed; notes it, unless a later commit is noted. Any thread. */
    synchronized void flushed(Commit commit) throws IOException {
        if (covers(commit)) {
            return;
        }
        watermark.write(commit.segment().number, commit.end());
        end = commit.end(); // Before the number: a mixture must not tell too much.
        segment = commit.segment().number;
    }

    /** Up to where this segment is flushed, if it is the one that was flushed last; else 0. */
    long endIn(Segment asked) {
        return segment == asked.number ? end : 0;
    }

    /** Whether something that comes after this segment is flushed. */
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
