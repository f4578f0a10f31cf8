package io.jumpmq.store.writer;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.LogListener.Stored;
import io.jumpmq.store.messages.DeliveryState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Messages that wait for room on the disk, in their order. For the writing thread. */
final class DeferredMessages {
    private final Map<Place, Deferred> waiting = new LinkedHashMap<>();

    private record Place(QueueLog log, long position) {}

    /**
     * A message that waits for room.
     *
     * @param message null: it has left its queue; its publisher gets the confirm when those before it are durable
     * @param footprint its message's when it came, in bytes: by now it may say more
     * @param fate see {@link DeliveryState}
     */
    record Deferred(
            QueueLog log,
            long position,
            @Nullable Message message,
            long expiresAtMillis,
            int footprint,
            boolean persistent,
            int fate) {
        Stored stored() {
            return new Stored(
                    position,
                    Objects.requireNonNull(message),
                    expiresAtMillis,
                    DeliveryState.count(fate),
                    DeliveryState.reason(fate));
        }

        private Deferred with(@Nullable Message newMessage, int newFate) {
            return new Deferred(log, position, newMessage, expiresAtMillis, footprint, persistent, newFate);
        }
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Returns the message's footprint. */
    int add(QueueLog log, long position, Message message, long expiresAtMillis, boolean persistent) {
        int footprint = message.footprint();
        put(new Deferred(log, position, message, expiresAtMillis, footprint, persistent, 0));
        return footprint;
    }

    private void put(Deferred deferred) {
        waiting.put(new Place(deferred.log, deferred.position), deferred);
    }

    /** The first; there must be one. */
    Deferred first() {
        return waiting.values().iterator().next();
    }

    void remove(Deferred deferred) {
        waiting.remove(new Place(deferred.log, deferred.position));
    }

    /** What of a queue waits, by position. */
    NavigableMap<Long, Deferred> of(QueueLog log, long from) {
        NavigableMap<Long, Deferred> found = new TreeMap<>();
        waiting.forEach((place, deferred) -> {
            if (place.log == log && place.position >= from && deferred.message != null) {
                found.put(place.position, deferred);
            }
        });
        return found;
    }

    /** A message came back to its queue, or died. */
    void returned(QueueLog log, long position, int fate) {
        waiting.computeIfPresent(new Place(log, position), (place, deferred) -> deferred.with(deferred.message, fate));
    }

    /** Replaces a waiting message by its copy with a new header. */
    void annotated(QueueLog log, long position, Message message) {
        waiting.computeIfPresent(new Place(log, position), (place, deferred) -> deferred.with(message, deferred.fate));
    }

    /**
     * These are not wanted any more.
     *
     * @return the footprint of those that are no longer on their way to the disk
     */
    long cancel(QueueLog log, long first, long last) {
        if (waiting.isEmpty()) {
            return 0;
        }
        return first == last
                ? cancel(new Place(log, first))
                : cancel(place -> place.log == log && place.position >= first && place.position <= last);
    }

    /** As {@link #cancel}, for a queue that is deleted: nobody is told of them, either. */
    long cancelAll(QueueLog log) {
        long bytes = cancel(place -> place.log == log);
        waiting.keySet().removeIf(place -> place.log == log);
        return bytes;
    }

    private long cancel(Predicate<Place> unwanted) {
        return List.copyOf(waiting.keySet()).stream()
                .filter(unwanted)
                .mapToLong(this::cancel)
                .sum();
    }

    private long cancel(Place place) {
        Deferred deferred = waiting.get(place);
        if (deferred == null || deferred.message == null) {
            return 0;
        }
        if (deferred.persistent) {
            put(new Deferred(place.log, place.position, null, 0, 0, true, 0)); // Its publisher waits.
        } else {
            waiting.remove(place);
        }
        return deferred.footprint;
    }
}
