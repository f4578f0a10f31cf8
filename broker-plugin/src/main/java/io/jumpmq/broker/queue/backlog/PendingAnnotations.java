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
 * Keeps the changed headers of unsettled deliveries whose bodies were dropped from memory. The log can only rewrite a
 * whole message, so this class first loads the body, for one message at a time. A header stays here until the queue
 * loads or deletes its message, because a load that started before the rewrite returns the old header.
 */
public final class PendingAnnotations {
    public static final int TICKET = -3;

    /**
     * A message whose header has changed, and the memory that it takes.
     *
     * @param entry holds the message's latest header, delivery count and death reason
     */
    private record Pending(QueueEntry entry, int footprint) {}

    private final MessageLog log;

    private final Map<Long, Pending> byPosition = new HashMap<>(0);

    /** The positions that the log has yet to rewrite. The first is being loaded. */
    private final ArrayDeque<Long> unwritten = new ArrayDeque<>(0);

    /** An action that waits until this many positions have left {@link #unwritten}. */
    private record Waiting(long count, Runnable action) {}

    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
    private long added;
    private long footprint;

    PendingAnnotations(MessageLog log) {
        this.log = log;
    }

    void add(QueueEntry entry) {
        remove(entry.position());
        byPosition.put(entry.position(), new Pending(entry, entry.footprint()));
        footprint += entry.footprint();
        unwritten.add(entry.position());
        added++;
        if (unwritten.size() == 1) {
            loadNext();
        }
    }

    /** Runs an action once the log has been given all headers that have changed so far. */
    public void whenWritten(Runnable action) {
        waiting.add(new Waiting(added, action));
        runWaiting();
    }

    private void runWaiting() {
        while (!waiting.isEmpty() && waiting.element().count <= added - unwritten.size()) {
            waiting.remove().action.run();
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

    /** Receives a loaded body, writes the message to the log with its new header, and starts the next load. */
    public void loaded(LogListener.Loaded loaded) {
        Pending pending = byPosition.get(unwritten.remove());
        if (pending != null && !loaded.messages().isEmpty()) {
            QueueEntry entry = pending.entry;
            entry.restoreBody(loaded.messages().get(0).message());
            log.annotated(entry, entry.persistent());
            entry.releaseBody();
        }
        loadNext();
        runWaiting();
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
