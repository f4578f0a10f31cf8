package io.jumpmq.broker.catalog;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain OperatorWeight operators' weights} on the rings of a virtual host: at most one for each ring and
 * destination, until either is deleted. The catalog's loop changes them; any thread reads.
 */
public final class OperatorWeights {
    private final WeightTable<OperatorWeight> table = new WeightTable<>();

    public boolean isEmpty() {
        return table.isEmpty();
    }

    /** Those of one ring, sorted by destination. */
    public List<OperatorWeight> of(String exchange) {
        return table.of(exchange);
    }

    public @Nullable OperatorWeight of(String exchange, DestinationKind kind, String destination) {
        return table.of(exchange, kind, destination);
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
        table.put(exchange, weight.kind(), weight.destination(), weight);
    }

    void remove(String exchange, DestinationKind kind, String destination) {
        table.remove(exchange, kind, destination);
    }

    /** Removes all weights that concern a deleted queue or exchange. */
    void deleted(DestinationKind kind, String name) {
        if (kind == DestinationKind.EXCHANGE) {
            table.removeRing(name);
        }
        table.removeDestination(kind, name);
    }

    List<Change> snapshot(String vhost) {
        return table.snapshot((exchange, weight) -> new Change.OperatorWeightSet(vhost, exchange, weight));
    }
}
