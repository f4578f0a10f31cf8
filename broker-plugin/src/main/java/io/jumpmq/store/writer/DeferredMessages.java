package io.jumpmq.store.writer;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.messages.DeliveryState;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An ordered list of messages that wait for disk space, and of actions that wait for those messages. Only the writing
 * thread uses it.
 */
final class DeferredMessages {
    private final ArrayDeque<Step> steps = new ArrayDeque<>();

    /** The waiting messages that have not been deleted, by queue and position. */
    private final Map<QueueLog, NavigableMap<Long, Deferred>> wanted = new HashMap<>();

    sealed interface Step {}

    /** An action to run once all earlier entries of the list are flushed. */
    record Barrier(Runnable action) implements Step {}

    /** The catch-up progress of local replicas, which is saved once all earlier entries of the list are written. */
    record Reached(Map<QueueLog, Progress> progress) implements Step {}

    /** A message that waits for disk space. */
    static final class Deferred implements Step {
        final QueueLog log;
        final long position;

        /** The size that this message added to the store's count of unflushed bytes. */
        final int footprint;

        /**
         * The message; null if it was deleted while it waited. It is then not written, and its publisher gets the
         * confirm when the earlier messages are durable.
         */
        @Nullable Stored message;

        boolean isConfirmed;

        private Deferred(QueueLog log, Stored message, boolean isConfirmed) {
            this.log = log;
            this.position = message.position();
            this.footprint = message.message().footprint();
            this.message = message;
            this.isConfirmed = isConfirmed;
        }
    }

    boolean isEmpty() {
        return steps.isEmpty();
    }

    void add(Barrier barrier) {
        steps.add(barrier);
    }

    void add(QueueLog log, Progress progress) {
        if (!(steps.peekLast() instanceof Reached)) {
            steps.add(new Reached(new LinkedHashMap<>()));
        }
        ((Reached) steps.getLast()).progress.put(log, progress);
    }

    /**
     * Adds a message, or replaces the waiting one at the same position.
     *
     * @param isConfirmed whether its queue waits for it to be durable
     * @return the increase in waiting bytes
     */
    int add(QueueLog log, Stored message, boolean isConfirmed) {
        Deferred before = find(log, message.position());
        if (before != null) {
            before.message = message;
            before.isConfirmed |= isConfirmed;
            return 0;
        }
        Deferred deferred = new Deferred(log, message, isConfirmed);
        steps.add(deferred);
        wanted.computeIfAbsent(log, unused -> new TreeMap<>()).put(deferred.position, deferred);
        return deferred.footprint;
    }

    private @Nullable Deferred find(QueueLog log, long position) {
        NavigableMap<Long, Deferred> ofLog = wanted.get(log);
        return ofLog == null ? null : ofLog.get(position);
    }

    boolean contains(QueueLog log) {
        return wanted.containsKey(log);
    }

    boolean contains(QueueLog log, long position) {
        return find(log, position) != null;
    }

    /** The waiting message at a position, if any. */
    @Nullable Stored get(QueueLog log, long position) {
        Deferred deferred = find(log, position);
        return deferred == null ? null : deferred.message;
    }

    /** The first entry of the list, which must not be empty. */
    Step first() {
        return steps.element();
    }

    void removeFirst() {
        if (steps.remove() instanceof Deferred done && done.message != null) {
            cancel(done.log, done.position, done.position);
        }
    }

    /** A copy of a queue's waiting messages, by position. */
    NavigableMap<Long, Stored> of(QueueLog log, long from) {
        NavigableMap<Long, Stored> found = new TreeMap<>();
        NavigableMap<Long, Deferred> ofLog = wanted.get(log);
        if (ofLog != null) {
            ofLog.tailMap(from).forEach((position, deferred) -> found.put(position, deferred.message));
        }
        return found;
    }

    /** Updates the state of a waiting message that was requeued or awaits dead-lettering. */
    void returned(QueueLog log, long position, int state) {
        Deferred deferred = find(log, position);
        if (deferred != null && deferred.message != null) {
            Stored old = deferred.message;
            deferred.message = new Stored(
                    position,
                    old.message(),
                    old.expiresAtMillis(),
                    DeliveryState.count(state),
                    DeliveryState.reason(state),
                    old.persistent(),
                    old.annotated(),
                    old.stamp(),
                    old.bucket());
        }
    }

    /**
     * Drops the waiting messages in a range of positions.
     *
     * @return the decrease in waiting bytes
     */
    long cancel(QueueLog log, long first, long last) {
        NavigableMap<Long, Deferred> ofLog = wanted.isEmpty() ? null : wanted.get(log);
        if (ofLog == null || first > last) {
            return 0;
        }
        long bytes = 0;
        Map<Long, Deferred> unwanted = ofLog.subMap(first, true, last, true);
        for (Deferred deferred : unwanted.values()) {
            deferred.message = null;
            bytes += deferred.footprint;
        }
        unwanted.clear();
        if (ofLog.isEmpty()) {
            wanted.remove(log);
        }
        return bytes;
    }

    /** As {@link #cancel}, for all messages of a log that confirms none of them, and for the progress that covers them. */
    long cancelAll(QueueLog log) {
        steps.removeIf(step -> step instanceof Deferred deferred && deferred.log == log);
        for (Step step : steps) {
            if (step instanceof Reached reached) {
                reached.progress.remove(log);
            }
        }
        return cancel(log, 0, Long.MAX_VALUE);
    }
}
