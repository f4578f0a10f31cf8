package io.jumpmq.cluster;

import io.microraft.impl.log.RaftLog;
import io.microraft.impl.util.ArrayRingbuffer;
import java.lang.reflect.Field;

/**
 * Keeps the start of MicroRaft's in-memory log from moving backwards, and moves it past entries that take too much memory.
 *
 * <p>After a snapshot, MicroRaft sets the start a fixed number of entries before the snapshot's index, even if an
 * earlier snapshot has already removed those entries. The log then appears to contain entries that are in fact null,
 * and as a leader the node can never update a follower that needs them. This happens whenever two snapshots are close
 * together, as they can be when large entries trigger them early. MicroRaft has no method that sets the start, so this
 * class reads a private field.
 */
final class EngineLogHead {
    private final ArrayRingbuffer<?> entries;
    private final RaftLog log;
    private long head;

    EngineLogHead(RaftLog log) {
        try {
            Field field = RaftLog.class.getDeclaredField("log");
            field.setAccessible(true);
            this.entries = (ArrayRingbuffer<?>) field.get(log);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("incompatible MicroRaft version: use the one that JumpMQ was built with", e);
        }
        this.log = log;
        this.head = entries.headSequence();
    }

    /** Undoes any backward move of the log's start. Call it after each snapshot that MicroRaft takes or installs. */
    void keep() {
        head = Math.max(head, entries.headSequence());
        entries.setHeadSequence(head);
    }

    /**
     * Drops the entries that the snapshot covers, except the newest ones that together reach this size. MicroRaft keeps a fixed
     * number of them for slow followers, however large they are. A follower that needs a dropped one gets the snapshot.
     */
    void limit(long bytes) {
        long first = log.snapshotIndex() + 1;
        for (long kept = 0; kept < bytes && log.containsLogEntry(first - 1); first--) {
            kept += Engine.size(log.getLogEntry(first - 1));
        }
        // The ring buffer counts from 0, and the log from 1.
        for (; head < first - 1; head++) {
            entries.set(head, null);
        }
        entries.setHeadSequence(head);
    }
}
