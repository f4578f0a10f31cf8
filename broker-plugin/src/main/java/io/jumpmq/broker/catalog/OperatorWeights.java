package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain OperatorWeight operators' weights} on the rings of a virtual host: at most one for each ring and
 * destination, until either is deleted. The catalog's loop changes them; any thread reads.
 */
public final class OperatorWeights {
    private record Name(DestinationKind kind, String destination) {}

    private static final Comparator<Name> IN_ORDER =
            Comparator.comparing(Name::kind).thenComparing(Name::destination);

    private final Map<String, Map<Name, OperatorWeight>> byRing = new ConcurrentSkipListMap<>();

    public boolean isEmpty() {
        return byRing.isEmpty();
    }

    /** Those of one ring, sorted by destination. */
    public List<OperatorWeight> of(String exchange) {
        return List.copyOf(byRing.getOrDefault(exchange, Map.of()).values());
    }

    public @Nullable OperatorWeight of(String exchange, DestinationKind kind, String destination) {
        return byRing.getOrDefault(exchange, Map.of()).get(new Name(kind, destination));
    }

    /** The pinned weights of one ring, sorted by destination. */
    public List<Command.Weight> pins(String exchange) {
        return of(exchange).stream()
                .filter(OperatorWeight::pinned)
                .map(pin -> new Command.Weight(pin.kind(), pin.destination(), pin.weight()))
                .toList();
    }

    /** A destination's pin; null if it is not pinned. */
    public @Nullable OperatorWeight pin(String exchange, DestinationKind kind, String destination) {
        OperatorWeight found = of(exchange, kind, destination);
        return found != null && found.pinned() ? found : null;
    }

    /** The binding that a valid bind creates in view of the pins; empty if its destination is pinned at weight 0. */
    public Optional<Change.BindingAdded> pinned(Change.BindingAdded asked) {
        OperatorWeight pin = pin(asked.source(), asked.kind(), asked.destination());
        if (pin == null) {
            return Optional.of(asked);
        }
        return pin.weight() == 0
                ? Optional.empty()
                : Optional.of(new Change.BindingAdded(
                        asked.vhost(),
                        asked.source(),
                        asked.kind(),
                        asked.destination(),
                        Integer.toString(pin.weight()),
                        asked.arguments()));
    }

    void put(String exchange, OperatorWeight weight) {
        byRing.computeIfAbsent(exchange, unused -> new ConcurrentSkipListMap<>(IN_ORDER))
                .put(new Name(weight.kind(), weight.destination()), weight);
    }

    void remove(String exchange, DestinationKind kind, String destination) {
        byRing.computeIfPresent(exchange, (unused, weights) -> {
            weights.remove(new Name(kind, destination));
            return weights.isEmpty() ? null : weights;
        });
    }

    /** Removes all weights that concern a deleted queue or exchange. */
    void deleted(DestinationKind kind, String name) {
        if (kind == DestinationKind.EXCHANGE) {
            byRing.remove(name);
        }
        byRing.keySet().forEach(exchange -> remove(exchange, kind, name));
    }

    List<Change> snapshot(String vhost) {
        List<Change> all = new ArrayList<>();
        byRing.forEach((exchange, weights) ->
                weights.values().forEach(weight -> all.add(new Change.OperatorWeightSet(vhost, exchange, weight))));
        return all;
    }
}
