package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Counts the bindings of each destination, since one may be bound several times with the same key and different
 * arguments.
 */
final class DestinationCounts {
    private final ConcurrentHashMap<Destination, Integer> counts = new ConcurrentHashMap<>(4);

    void add(Destination destination) {
        counts.merge(destination, 1, Integer::sum);
    }

    /** Returns whether the destination had a binding. */
    boolean remove(Destination destination) {
        boolean isBound = counts.containsKey(destination);
        counts.computeIfPresent(destination, (unused, count) -> count == 1 ? null : count - 1);
        return isBound;
    }

    boolean isEmpty() {
        return counts.isEmpty();
    }

    void addTo(Consumer<Destination> found) {
        for (Destination destination : counts.keySet()) {
            found.accept(destination);
        }
    }
}
