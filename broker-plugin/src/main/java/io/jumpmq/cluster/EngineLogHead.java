package io.jumpmq.cluster;

import io.microraft.impl.log.RaftLog;
import io.microraft.impl.util.ArrayRingbuffer;
import java.lang.reflect.Field;

/**
 * Keeps the start of MicroRaft's in-memory log from moving backwards.
 *
 * <p>After a snapshot, MicroRaft sets the start a fixed number of entries before the snapshot's index, even if an
 * earlier snapshot has already removed those entries. The log then appears to contain entries that are in fact null,
 * and as a leader the node can never update a follower that needs them. This happens whenever two snapshots are close
 * together, as they can be when large entries trigger them early. MicroRaft has no method that sets the start, so this
 * class reads a private field.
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

    /** Undoes any backward move of the log's start. Call it after each snapshot that MicroRaft takes or installs. */
    void keep() {
        head = Math.max(head, entries.headSequence());
        entries.setHeadSequence(head);
    }
}
