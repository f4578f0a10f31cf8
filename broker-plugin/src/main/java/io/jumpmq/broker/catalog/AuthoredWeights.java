package io.jumpmq.broker.catalog;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain AuthoredWeight authored weights} on the rings of a virtual host: at most one for each ring and
 * destination. The catalog's loop changes them; any thread reads.
 *
 * <p>Catalog versions before {@value AuthoredWeightRules#VERSION} record only an {@link OperatorWeight}. Unless it is pinned
 * or a newer record replaces it, it counts as the weight of an unknown operator.
 */
public final class AuthoredWeights {
    private final WeightTable<AuthoredWeight> table = new WeightTable<>();
    private final OperatorWeights operatorWeights;

    AuthoredWeights(OperatorWeights operatorWeights) {
        this.operatorWeights = operatorWeights;
    }

    /** Whether the catalog has recorded no author. */
    public boolean isEmpty() {
        return table.isEmpty();
    }

    /** Those of one ring, sorted by destination. */
    public List<AuthoredWeight> of(String exchange) {
        WeightTable<AuthoredWeight> all = new WeightTable<>();
        Stream<AuthoredWeight> unknown = operatorWeights.of(exchange).stream()
                .filter(set -> !set.pinned())
                .map(AuthoredWeights::withoutAuthor);
        Stream.concat(unknown, table.of(exchange).stream())
                .forEach(weight -> all.put(exchange, weight.kind(), weight.destination(), weight));
        return all.of(exchange);
    }

    public @Nullable AuthoredWeight of(String exchange, DestinationKind kind, String destination) {
        AuthoredWeight recorded = table.of(exchange, kind, destination);
        OperatorWeight set = operatorWeights.of(exchange, kind, destination);
        return recorded != null || set == null || set.pinned() ? recorded : withoutAuthor(set);
    }

    private static AuthoredWeight withoutAuthor(OperatorWeight set) {
        return new AuthoredWeight(set.kind(), set.destination(), set.weight(), Author.OPERATOR, 0, "");
    }

    /** The number of one ring's records. */
    int count(String exchange) {
        return table.count(exchange);
    }

    void put(String exchange, AuthoredWeight weight) {
        table.put(exchange, weight.kind(), weight.destination(), weight);
    }

    void remove(String exchange, DestinationKind kind, String destination) {
        table.remove(exchange, kind, destination);
    }

    void exchangeDeleted(String exchange) {
        table.removeRing(exchange);
    }

    List<Change> snapshot(String vhost) {
        return table.snapshot((exchange, weight) -> new Change.AuthoredWeightSet(vhost, exchange, weight));
    }
}
