package io.jumpmq.store.writer;

import io.jumpmq.broker.runtime.DamagedMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The queues that have a log in this store, by id. A deleted queue stays until its deletion is flushed. */
final class OpenQueues {
    private final Map<Long, QueueLog> logs = new ConcurrentHashMap<>();

    /** Deleted queues whose deletion is not flushed yet. */
    private final Set<Long> deleted = ConcurrentHashMap.newKeySet();

    /** The deleted queues whose deletion is not written yet. Only the writing thread uses this list. */
    private List<Long> deletedLately = new ArrayList<>();

    /** Registers a queue. Thread-safe. */
    void open(QueueLog log) {
        logs.put(log.queue, log);
    }

    /** Returns a queue's log; null if it has none. Thread-safe. */
    @Nullable QueueLog log(long queue) {
        return logs.get(queue);
    }

    /**
     * The logs of replicated queues, whose damaged messages can be restored from another replica. Only the writing
     * thread may call this.
     */
    List<QueueLog> replicas() {
        return logs.values().stream().filter(log -> log.isReplica).toList();
    }

    /** The ids of all open queues, and of those whose deletion is not flushed yet. Thread-safe. */
    Set<Long> ids() {
        Set<Long> ids = new HashSet<>(logs.keySet());
        ids.addAll(deleted);
        return ids;
    }

    /** Describes a damaged message for operators. Thread-safe. */
    String describe(DamagedMessage message) {
        return "message " + message.position() + " of " + describe(message.queue()) + ", messages/" + message.file()
                + " at offset " + message.offset();
    }

    /** Describes a queue for operators. Thread-safe. */
    String describe(long queue) {
        QueueLog log = logs.get(queue);
        return log == null ? "queue " + queue : log.listener.toString();
    }

    /** Notes that a queue's deletion is about to be written. */
    void delete(long queue) {
        deleted.add(queue);
        logs.remove(queue);
        deletedLately.add(queue);
    }

    /** Returns the queues that were deleted since the last call. Call this once their deletions are written. */
    List<Long> takeDeleted() {
        List<Long> taken = deletedLately;
        deletedLately = new ArrayList<>();
        return taken;
    }

    /** Removes queues whose deletion has been flushed. Thread-safe. */
    void forget(List<Long> flushed) {
        flushed.forEach(deleted::remove);
    }
}
