package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.node.KeptObjects.Comparison;
import io.jumpmq.plugin.Destination;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What all files of {@code load_definitions} say about one ring's destinations. Bindings alone never differ from a ring,
 * because applications may add further ones. Only an entry in {@code rings} describes the whole ring.
 */
final class RingInFiles {
    private record Entry(String file, Map<ObjectName, Integer> buckets, boolean hasBindings) {}

    private final ObjectName ring;

    /** The destinations that each file binds. */
    private final Map<String, Set<ObjectName>> bound = new HashMap<>();

    /** The last entry in {@code rings}. */
    private @Nullable Entry entry;

    RingInFiles(ObjectName ring) {
        this.ring = ring;
    }

    void addBinding(String file, ObjectName destination) {
        bound.computeIfAbsent(file, unused -> new HashSet<>()).add(destination);
    }

    /** Adds a file's entry in {@code rings}, after its bindings. Says so if an earlier file has another ring. */
    Optional<String> addBuckets(String file, Map<ObjectName, Integer> buckets, boolean hasBindings) {
        Optional<Entry> earlier = Optional.ofNullable(entry);
        entry = new Entry(file, buckets, hasBindings);
        return earlier.filter(other -> !other.file.equals(file))
                .filter(other ->
                        !other.buckets.equals(buckets) || !boundBy(other.file).equals(boundBy(file)))
                .map(other -> "the files " + other.file + " and " + file
                        + " describe it differently, and the bindings of both apply");
    }

    private Set<ObjectName> boundBy(String file) {
        return bound.getOrDefault(file, Set.of());
    }

    private boolean isBound(ObjectName destination) {
        return bound.values().stream().anyMatch(destinations -> destinations.contains(destination));
    }

    List<Comparison> comparisons() {
        Entry last = entry;
        return last == null ? List.of() : List.of(vhost -> unbound(last, vhost), vhost -> outdated(last, vhost));
    }

    /** Finds the destinations whose bindings were deleted from an export. A start leaves them on the ring. */
    private Optional<Map<String, @Nullable Object>> unbound(Entry last, VirtualHost vhost) {
        List<ObjectName> unbound = weightsIn(vhost).keySet().stream()
                .filter(one -> last.hasBindings && last.buckets.containsKey(one) && !isBound(one))
                .toList();
        List<String> queues = unbound.stream()
                .filter(one -> one.kind() == DestinationKind.QUEUE)
                .map(ObjectName::name)
                .toList();
        return problem(unbound.stream().map(one -> one + " is on its ring, and no file has that binding"), true)
                .map(problem -> problem.next(
                        "A start removes no binding. Take those destinations off the ring, which moves their keys."
                                + " To keep them, export the definitions into the file again, and restart the node.",
                        DefinitionDifferences.removing(ring.vhost(), ring.name(), queues)));
    }

    /** Finds further destinations, and weights that only the buckets state. Applications may have caused either. */
    private Optional<Map<String, @Nullable Object>> outdated(Entry last, VirtualHost vhost) {
        Map<ObjectName, Integer> weights = weightsIn(vhost);
        Stream<String> further = weights.keySet().stream()
                .filter(one -> !last.buckets.containsKey(one) && !isBound(one))
                .map(one -> one + " is on its ring, and not in the file's");
        Stream<String> reweighted = last.buckets.entrySet().stream()
                .filter(one -> !last.hasBindings && !weights.isEmpty() && !isBound(one.getKey()))
                .filter(one -> !one.getValue().equals(weights.get(one.getKey())))
                .map(one -> ArgumentDifference.describe(
                        "the weight of " + one.getKey(), one.getValue(), weights.getOrDefault(one.getKey(), 0)));
        return problem(Stream.concat(further, reweighted), false)
                .map(problem -> problem.next(
                        "A start applies only the file's bindings to a ring that is in use. If the ring is right, export the"
                                + " definitions into the file again, so that a new cluster would get the same ring."
                                + " Otherwise change it with 'jumpmq ring set', which moves keys.",
                        new NextCommand("ring show", ring.vhost(), ring.name())));
    }

    private Optional<Problem> problem(Stream<String> differences, boolean isWarning) {
        return DefinitionDifferences.problem("exchange", ring.vhost(), ring.name(), differences.toList(), isWarning)
                .map(problem -> problem.with("exchange", ring.name()));
    }

    /** The ring's present weights; none if it does not exist. */
    private Map<ObjectName, Integer> weightsIn(VirtualHost vhost) {
        Map<ObjectName, Integer> weights = new LinkedHashMap<>();
        ExchangeRecord exchange = vhost.exchange(ring.name());
        if (exchange != null && exchange.router() instanceof ConsistentHashRouter router) {
            router.state().weights().forEach((member, weight) -> {
                Destination destination = member.destination();
                weights.put(new ObjectName(ring.vhost(), DestinationKind.of(destination), destination.name()), weight);
            });
        }
        return weights;
    }
}
