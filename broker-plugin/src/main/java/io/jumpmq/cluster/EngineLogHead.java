package io.jumpmq.cluster;

import io.microraft.impl.log.RaftLog;
import io.microraft.impl.util.ArrayRingbuffer;
import java.lang.reflect.Field;

/**
 * Keeps the start of the engine's in-memory log from moving backwards.
 *
 * <p>After a snapshot, MicroRaft sets the start a fixed number of entries before the snapshot's index, even if an
 * earlier snapshot has already removed those entries. The log then claims entries that are null, and as a leader the
 * node can never bring a follower up to date from there. This happens whenever two snapshots are close together, as
 * snapshots by size can be. The engine has no method that sets the start, so this class reads a private field.
 */
final class EngineLogHead {
    private final ArrayRingbuffer<?> entries;
    private long head;

    EngineLogHead(RaftLog log) {
        try {
            Field field = RaftLog.class.getDeclaredField("log");
            field.setAccessible(true);
            this.entries = (ArrayRingbuffer<?>) field.get(log);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("incompatible MicroRaft version: use the one that JumpMQ was built with", e);
        }
        this.head = entries.headSequence();
    }

    /** Undoes any backward move of the log's start. Call it after each snapshot that the engine takes or installs. */
    void keep() {
        head = Math.max(head, entries.headSequence());
        entries.setHeadSequence(head);
    }
}
