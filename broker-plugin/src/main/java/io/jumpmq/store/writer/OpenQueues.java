package io.jumpmq.store.writer;

import io.jumpmq.broker.runtime.DamagedMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The queues that have a log here, and those that had one until their deletion is flushed; by their ids. */
final class OpenQueues {
    private final Map<Long, QueueLog> logs = new ConcurrentHashMap<>();

    /** Deleted queues whose deletion is not flushed yet. */
    private final Set<Long> deleted = ConcurrentHashMap.newKeySet();

    /** Those of them whose deletion is not written yet. For the writing thread. */
    private List<Long> deletedLately = new ArrayList<>();

    /** A queue is there. Any thread. */
    void open(QueueLog log) {
        logs.put(log.queue, log);
    }

    /** Any thread. */
    @Nullable QueueLog log(long queue) {
        return logs.get(queue);
    }

    /** For the writing thread. */
    List<QueueLog> replicas() {
        return logs.values().stream().filter(log -> log.isReplica).toList();
    }

    /** Any thread. */
    Set<Long> ids() {
        Set<Long> ids = new HashSet<>(logs.keySet());
        ids.addAll(deleted);
        return ids;
    }

    /** A message, for operators. Any thread. */
    String describe(DamagedMessage message) {
        return "message " + message.position() + " of " + describe(message.queue()) + ", messages/" + message.file()
                + " at offset " + message.offset();
    }

    /** A queue, for operators. Any thread. */
    String describe(long queue) {
        QueueLog log = logs.get(queue);
        return log == null ? "queue " + queue : log.listener.toString();
    }

    /** The deletion of a queue is about to be written. */
    void delete(long queue) {
        deleted.add(queue);
        logs.remove(queue);
        deletedLately.add(queue);
    }

    /** Those whose deletion is written with this round. */
    List<Long> takeDeleted() {
        List<Long> taken = deletedLately;
        deletedLately = new ArrayList<>();
        return taken;
    }

    /** The deletion of these is flushed. Any thread. */
    void forget(List<Long> flushed) {
        flushed.forEach(deleted::remove);
    }
}
