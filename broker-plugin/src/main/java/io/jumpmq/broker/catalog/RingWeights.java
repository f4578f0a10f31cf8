package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The {@linkplain RingWeight weights that have been set} on the rings of a virtual host: at most one for each ring and
 * destination, sorted by both. The catalog's loop changes them; any thread reads.
 */
public final class RingWeights {
    private record Name(DestinationKind kind, String destination) {}

    private static final Comparator<Name> IN_ORDER =
            Comparator.comparing(Name::kind).thenComparing(Name::destination);

    private final Map<String, Map<Name, RingWeight>> byRing = new ConcurrentSkipListMap<>();

    /** Those of one ring, sorted by destination. */
    public List<RingWeight> of(String exchange) {
        return List.copyOf(ring(exchange).values());
    }

    /** A destination's record. It has no author and no operator's weight if only binds have set its weight. */
    public RingWeight of(String exchange, DestinationKind kind, String destination) {
        return ring(exchange).getOrDefault(new Name(kind, destination), RingWeight.unset(kind, destination));
    }

    /** Whether a record of any ring passes the test. */
    public boolean anyMatch(Predicate<RingWeight> test) {
        return byRing.values().stream()
                .anyMatch(weights -> weights.values().stream().anyMatch(test));
    }

    /** Whether a ring has more recorded authors than this. A ring with fewer records is not searched. */
    boolean hasMoreAuthorsThan(String exchange, int limit) {
        Map<Name, RingWeight> weights = ring(exchange);
        return weights.size() > limit
                && weights.values().stream()
                                .filter(RingWeight::hasRecordedAuthor)
                                .count()
                        > limit;
    }

    /** The pinned weights of one ring, sorted by destination. */
    public List<Command.Weight> pins(String exchange) {
        return of(exchange).stream()
                .filter(RingWeight::pinned)
                .map(pin -> new Command.Weight(pin.kind(), pin.destination(), pin.operatorWeight()))
                .toList();
    }

    /** The binding that a valid bind creates in view of the pins; empty if its destination is pinned at weight 0. */
    public Optional<Change.BindingAdded> pinned(Change.BindingAdded asked) {
        RingWeight set = of(asked.source(), asked.kind(), asked.destination());
        if (!set.pinned()) {
            return Optional.of(asked);
        }
        return set.operatorWeight() == 0
                ? Optional.empty()
                : Optional.of(new Change.BindingAdded(
                        asked.vhost(),
                        asked.source(),
                        asked.kind(),
                        asked.destination(),
                        Integer.toString(set.operatorWeight()),
                        asked.arguments()));
    }

    private Map<Name, RingWeight> ring(String exchange) {
        return byRing.getOrDefault(exchange, Map.of());
    }

    /** Changes a destination's record, and removes it if it then has neither an author nor an operator's weight. */
    void update(String exchange, DestinationKind kind, String destination, UnaryOperator<RingWeight> change) {
        RingWeight next = change.apply(of(exchange, kind, destination));
        Name name = new Name(kind, destination);
        if (next.hasRecordedAuthor() || next.hasOperatorWeight()) {
            byRing.computeIfAbsent(exchange, unused -> new ConcurrentSkipListMap<>(IN_ORDER))
                    .put(name, next);
        } else {
            byRing.computeIfPresent(exchange, (unused, weights) -> {
                weights.remove(name);
                return weights.isEmpty() ? null : weights;
            });
        }
    }

    /** Ends the operators' weights of a deleted queue or exchange on all rings, and forgets the exchange's own ring. */
    void deleted(DestinationKind kind, String name) {
        if (kind == DestinationKind.EXCHANGE) {
            byRing.remove(name);
        }
        byRing.keySet().forEach(exchange -> update(exchange, kind, name, RingWeight::withoutOperatorWeight));
    }

    /** The changes that rebuild the records: first the operators' weights, and then the authors. */
    List<Change> snapshot(String vhost) {
        List<Change> all = new ArrayList<>();
        forEach(
                RingWeight::hasOperatorWeight,
                (exchange, set) -> all.add(new Change.OperatorWeightSet(vhost, exchange, set.operatorForm())));
        forEach(
                RingWeight::hasRecordedAuthor,
                (exchange, set) ->
                        all.add(new Change.AuthoredWeightSet(vhost, exchange, set.authoredForm(set.binder()))));
        return all;
    }

    private void forEach(Predicate<RingWeight> test, BiConsumer<String, RingWeight> action) {
        byRing.forEach((exchange, weights) ->
                weights.values().stream().filter(test).forEach(set -> action.accept(exchange, set)));
    }
}
