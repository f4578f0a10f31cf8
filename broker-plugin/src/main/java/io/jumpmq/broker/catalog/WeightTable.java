package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * At most one record of a weight for each ring and destination, sorted by both. The catalog's loop changes the table, and any
 * thread may read it.
 *
 * @param <W> the type of the records
 */
final class WeightTable<W> {
    private record Name(DestinationKind kind, String destination) {}

    private static final Comparator<Name> IN_ORDER =
            Comparator.comparing(Name::kind).thenComparing(Name::destination);

    private final Map<String, Map<Name, W>> byRing = new ConcurrentSkipListMap<>();

    boolean isEmpty() {
        return byRing.isEmpty();
    }

    /** The records of one ring, sorted by destination. */
    List<W> of(String exchange) {
        return List.copyOf(ring(exchange).values());
    }

    @Nullable W of(String exchange, DestinationKind kind, String destination) {
        return ring(exchange).get(new Name(kind, destination));
    }

    /** The number of one ring's records. */
    int count(String exchange) {
        return ring(exchange).size();
    }

    private Map<Name, W> ring(String exchange) {
        return byRing.getOrDefault(exchange, Map.of());
    }

    void put(String exchange, DestinationKind kind, String destination, W weight) {
        byRing.computeIfAbsent(exchange, unused -> new ConcurrentSkipListMap<>(IN_ORDER))
                .put(new Name(kind, destination), weight);
    }

    void remove(String exchange, DestinationKind kind, String destination) {
        byRing.computeIfPresent(exchange, (unused, weights) -> {
            weights.remove(new Name(kind, destination));
            return weights.isEmpty() ? null : weights;
        });
    }

    void removeRing(String exchange) {
        byRing.remove(exchange);
    }

    /** Removes a destination's records from all rings. */
    void removeDestination(DestinationKind kind, String destination) {
        byRing.keySet().forEach(exchange -> remove(exchange, kind, destination));
    }

    /** The changes that rebuild the table, given the change that sets one record on a ring. */
    List<Change> snapshot(BiFunction<String, W, Change> toChange) {
        List<Change> all = new ArrayList<>();
        byRing.forEach(
                (exchange, weights) -> weights.values().forEach(weight -> all.add(toChange.apply(exchange, weight))));
        return all;
    }
}
