package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.ring.RingChange;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Words an import's warnings about a ring. Whenever the import moves keys, one of them says how many. */
final class RingRemarks {
    private static final int MAX_LISTED = 10;

    private final ObjectName ring;
    private final ExistingRing existing;
    private final Consumer<String> warn;

    RingRemarks(ObjectName ring, ExistingRing existing, Consumer<String> warn) {
        this.ring = ring;
        this.existing = existing;
        this.warn = warn;
    }

    /**
     * For an import that restores the file's buckets, at which the edit begins. It cannot tell whether the buckets or the
     * bindings were edited, so it says what it has done.
     */
    void warnOfRestore(RingChange<ObjectName> edit) {
        String edits = changedWeights(edit);
        if (!edits.isEmpty()) {
            warn.accept("its buckets differ from the file's bindings or pins, which apply: " + edits);
        }
    }

    /** For an import that applies only the file's bindings. The edit begins at the existing ring. */
    void warnOfBindings(RingChange<ObjectName> edit) {
        double moved = edit.movement().total();
        warn.accept("the file's bindings change it: " + changedWeights(edit)
                + (moved == 0
                        ? ""
                        : String.format(Locale.ROOT, ". This import moves %.1f%% of all keys", 100 * moved)));
        edit.weights().forEach((destination, weight) -> {
            if (existing.hasOperatorsWeight(destination) && weight.changed()) {
                warn.accept("it replaces the weight " + weight.before() + " that an operator had set for '"
                        + destination.name() + "'");
            }
        });
    }

    /**
     * For a ring that keeps its buckets. Reports the destinations that only the file's buckets name, if the ring differs from
     * what the file's author seems to expect.
     *
     * @param hasBindings whether the file has a section of bindings, from which the author has then deleted those destinations
     */
    void warnOfUnusedBuckets(Map<ObjectName, Integer> buckets, Map<ObjectName, Integer> bound, boolean hasBindings) {
        if (hasBindings) {
            warnOfUnbound(buckets.keySet().stream()
                    .filter(destination -> !bound.containsKey(destination) && existing.weight(destination) > 0)
                    .toList());
        } else if (buckets.entrySet().stream().anyMatch(one -> one.getValue() != existing.weight(one.getKey()))) {
            warn.accept("its weights are left out, because the ring has destinations and the file has no bindings;"
                    + " 'jumpmq ring import' replaces a ring");
        }
    }

    private static String changedWeights(RingChange<ObjectName> edit) {
        return listed(
                edit.weights().entrySet().stream()
                        .filter(entry -> entry.getValue().changed())
                        .toList(),
                entry -> describe(entry.getKey(), entry.getValue()));
    }

    private static String describe(ObjectName destination, RingChange.Weight weight) {
        if (weight.after() == 0) {
            return destination + " leaves the ring";
        }
        return weight.before() == 0
                ? destination + " joins with weight " + weight.after()
                : destination + " has weight " + weight.after() + " instead of " + weight.before();
    }

    private void warnOfUnbound(List<ObjectName> unbound) {
        if (unbound.isEmpty()) {
            return;
        }
        List<String> queues = unbound.stream()
                .filter(destination -> destination.kind() == DestinationKind.QUEUE)
                .limit(MAX_LISTED)
                .map(ObjectName::name)
                .toList();
        warn.accept("the file has no binding for " + listed(unbound, ObjectName::toString)
                + ", but an import removes nothing from a ring. To do that, "
                + (queues.isEmpty()
                        ? "unbind the exchange"
                        : "run \"" + DefinitionDifferences.removal(ring.vhost(), ring.name(), queues) + "\""));
    }

    private static <T> String listed(List<T> all, Function<T, String> text) {
        return all.stream().limit(MAX_LISTED).map(text).collect(Collectors.joining(", "))
                + (all.size() > MAX_LISTED ? " and " + (all.size() - MAX_LISTED) + " more" : "");
    }
}
