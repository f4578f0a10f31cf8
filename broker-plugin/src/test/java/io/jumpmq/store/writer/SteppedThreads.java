package io.jumpmq.store.writer;

import java.io.IOException;
import java.util.Map;

/** Runs the writer and the flusher of a store one step at a time, in place of their threads. */
public final class SteppedThreads {
    private final DiskMessageStore store;

    public SteppedThreads(DiskMessageStore store) {
        this.store = store;
    }

    /** Writes the operations that have arrived; false when there was nothing to write. */
    public boolean write() throws IOException {
        return store.writer.writeRound() == StoreWriter.Next.GO_ON;
    }

    /** Flushes what was written; false when there was nothing. */
    public boolean flush() throws IOException {
        WriteResult written = store.flusher.poll();
        if (written != null) {
            store.flusher.flushRound(written);
        }
        return written != null;
    }

    /**
     * Begins a clean shutdown.
     *
     * @param seen for each queue, the position up to which its messages may have been delivered
     */
    public void stop(Map<Long, Long> seen) {
        store.stop(seen);
    }

    /** As {@link #write}, after {@link #stop}; true when this was the store's last write. */
    public boolean writeLast() throws IOException {
        return store.writer.writeRound() == StoreWriter.Next.STOP;
    }
}
