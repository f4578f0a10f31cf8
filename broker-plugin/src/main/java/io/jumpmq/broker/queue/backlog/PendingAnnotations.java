package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The changed headers of deliveries whose bodies were released from memory. The log rewrites only whole messages, so
 * each body is read first, one at a time. A header stays here until its message is loaded or deleted, because a load
 * may have started before the rewrite.
 */
public final class PendingAnnotations {
    public static final int TICKET = -3;

    /** @param entry has the latest header, delivery count and death of its message */
    private record Pending(QueueEntry entry, int footprint) {}

    private final MessageLog log;

    private final Map<Long, Pending> byPosition = new HashMap<>(0);

    /** The positions that the log has yet to rewrite. The first is being loaded. */
    private final ArrayDeque<Long> unwritten = new ArrayDeque<>(0);

    private long footprint;

    PendingAnnotations(MessageLog log) {
        this.log = log;
    }

    void add(QueueEntry entry) {
        remove(entry.position());
        byPosition.put(entry.position(), new Pending(entry, entry.footprint()));
        footprint += entry.footprint();
        unwritten.add(entry.position());
        if (unwritten.size() == 1) {
            loadNext();
        }
    }

    private void loadNext() {
        while (!unwritten.isEmpty() && !byPosition.containsKey(unwritten.element())) {
            unwritten.remove();
        }
        if (!unwritten.isEmpty()) {
            log.load(new long[] {unwritten.element()}, 1, TICKET);
        }
    }

    /** Takes the log's answer to a load. */
    public void loaded(LogListener.Loaded loaded) {
        Pending pending = byPosition.get(unwritten.remove());
        if (pending != null && !loaded.messages().isEmpty()) {
            QueueEntry entry = pending.entry;
            entry.restoreBody(loaded.messages().get(0).message());
            log.annotated(entry, entry.persistent());
            entry.releaseBody();
        }
        loadNext();
    }

    /** Forgets a message, and returns its new header if it had one. */
    @Nullable MessageHeader remove(long position) {
        Pending pending = byPosition.isEmpty() ? null : byPosition.remove(position);
        if (pending == null) {
            return null;
        }
        footprint -= pending.footprint;
        return pending.entry.message().header();
    }

    /** Forgets all messages except those at these positions. */
    void retainAll(Set<Long> positions) {
        byPosition.keySet().retainAll(positions);
        footprint = byPosition.values().stream().mapToLong(Pending::footprint).sum();
    }

    public long footprint() {
        return footprint;
    }
}
