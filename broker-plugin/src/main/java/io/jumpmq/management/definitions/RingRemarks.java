package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.management.api.DefinitionDifferences;
import io.jumpmq.ring.RingChange;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Words an import's warnings about a ring whose buckets differ from the file's bindings, or from an operator's weights. */
final class RingRemarks {
    private static final int MAX_LISTED = 10;

    private final ImportElement element;
    private final ObjectName ring;
    private final RingChange<ObjectName> edit;
    private final Map<ObjectName, RingChange.Weight> weights;
    private final ExistingRing existing;

    /** @param edit leads from the ring in the file to the one that is imported */
    RingRemarks(ImportElement element, ObjectName ring, RingChange<ObjectName> edit, ExistingRing existing) {
        this.element = element;
        this.ring = ring;
        this.edit = edit;
        this.weights = edit.weights();
        this.existing = existing;
    }

    /** The import cannot tell whether the buckets or the bindings were edited, so it says what it has done. */
    void warnOfEdits() {
        List<Map.Entry<ObjectName, RingChange.Weight>> changed = weights.entrySet().stream()
                .filter(entry -> entry.getValue().changed())
                .toList();
        if (!changed.isEmpty()) {
            element.warn("its buckets differ from the file's bindings or pins, which apply: "
                    + listed(changed, entry -> describe(entry.getKey(), entry.getValue()))
                    + movement()
                    + ". Export the definitions again before the next edit, so that it moves few keys");
        }
        weights.forEach((destination, weight) -> {
            if (existing.hasOperatorsWeight(destination) && existing.weight(destination) != weight.after()) {
                element.warn("it replaces the weight " + existing.weight(destination)
                        + " that an operator had set for '" + destination.name() + "'");
            }
        });
    }

    private String movement() {
        double moved = existing.movedBy(edit.after());
        return moved == 0 ? "" : String.format(Locale.ROOT, ". This import moves %.1f%% of all keys", 100 * moved);
    }

    private static String describe(ObjectName destination, RingChange.Weight weight) {
        if (weight.after() == 0) {
            return destination + " leaves the ring";
        }
        return weight.before() == 0
                ? destination + " joins with weight " + weight.after()
                : destination + " has weight " + weight.after() + " instead of " + weight.before();
    }

    /** Names the destinations that the ring has and the file's bindings lack. */
    void warnOfUnbound(Set<ObjectName> bound) {
        List<ObjectName> unbound = edit.after().weights().keySet().stream()
                .filter(destination -> !bound.contains(destination))
                .toList();
        if (unbound.isEmpty()) {
            return;
        }
        List<String> queues = unbound.stream()
                .filter(destination -> destination.kind() == DestinationKind.QUEUE)
                .limit(MAX_LISTED)
                .map(ObjectName::name)
                .toList();
        element.warn("the file has no binding for " + listed(unbound, ObjectName::toString)
                + ", but its ring has buckets for it, and they are imported" + movement() + ". To remove them, "
                + (queues.isEmpty()
                        ? "unbind the exchange"
                        : "run \"" + DefinitionDifferences.removal(ring.vhost(), ring.name(), queues) + "\"")
                + ", and export the definitions again");
    }

    private static <T> String listed(List<T> all, Function<T, String> text) {
        return all.stream().limit(MAX_LISTED).map(text).collect(Collectors.joining(", "))
                + (all.size() > MAX_LISTED ? " and " + (all.size() - MAX_LISTED) + " more" : "");
    }
}
