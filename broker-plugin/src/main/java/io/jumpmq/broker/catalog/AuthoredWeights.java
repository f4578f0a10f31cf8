package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain AuthoredWeight authored weights} on the rings of a virtual host: at most one for each ring and
 * destination. The catalog's loop changes them; any thread reads.
 *
 * <p>Catalog versions before {@value AuthoredWeightRules#VERSION} record only an {@link OperatorWeight}. Unless it is pinned
 * or a newer record replaces it, it counts as the weight of an unknown operator.
 */
public final class AuthoredWeights {
    private record Name(DestinationKind kind, String destination) {}

    private static final Comparator<Name> IN_ORDER =
            Comparator.comparing(Name::kind).thenComparing(Name::destination);

    private final Map<String, Map<Name, AuthoredWeight>> byRing = new ConcurrentSkipListMap<>();
    private final OperatorWeights operatorWeights;

    AuthoredWeights(OperatorWeights operatorWeights) {
        this.operatorWeights = operatorWeights;
    }

    /** Whether the catalog has recorded no author. */
    public boolean isEmpty() {
        return byRing.isEmpty();
    }

    /** Those of one ring, sorted by destination. */
    public List<AuthoredWeight> of(String exchange) {
        Map<Name, AuthoredWeight> all = new TreeMap<>(IN_ORDER);
        operatorWeights.of(exchange).stream()
                .filter(set -> !set.pinned())
                .forEach(set -> all.put(new Name(set.kind(), set.destination()), withoutAuthor(set)));
        all.putAll(recorded(exchange));
        return List.copyOf(all.values());
    }

    public @Nullable AuthoredWeight of(String exchange, DestinationKind kind, String destination) {
        AuthoredWeight recorded = recorded(exchange).get(new Name(kind, destination));
        OperatorWeight set = operatorWeights.of(exchange, kind, destination);
        return recorded != null || set == null || set.pinned() ? recorded : withoutAuthor(set);
    }

    private static AuthoredWeight withoutAuthor(OperatorWeight set) {
        return new AuthoredWeight(set.kind(), set.destination(), set.weight(), Author.OPERATOR, 0, "");
    }

    /** The number of one ring's records. */
    int count(String exchange) {
        return recorded(exchange).size();
    }

    private Map<Name, AuthoredWeight> recorded(String exchange) {
        return byRing.getOrDefault(exchange, Map.of());
    }

    void put(String exchange, AuthoredWeight weight) {
        byRing.computeIfAbsent(exchange, unused -> new ConcurrentSkipListMap<>(IN_ORDER))
                .put(new Name(weight.kind(), weight.destination()), weight);
    }

    void remove(String exchange, DestinationKind kind, String destination) {
        byRing.computeIfPresent(exchange, (unused, weights) -> {
            weights.remove(new Name(kind, destination));
            return weights.isEmpty() ? null : weights;
        });
    }

    void exchangeDeleted(String exchange) {
        byRing.remove(exchange);
    }

    List<Change> snapshot(String vhost) {
        List<Change> all = new ArrayList<>();
        byRing.forEach((exchange, weights) ->
                weights.values().forEach(weight -> all.add(new Change.AuthoredWeightSet(vhost, exchange, weight))));
        return all;
    }
}
