package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.ring.RingChange;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Words an import's warnings about a ring. Whenever the import moves keys, one of them says how many. */
final class RingRemarks {
    private static final int MAX_LISTED = 10;

    private final ObjectName ring;
    private final RingChange<ObjectName> edit;
    private final ExistingRing existing;
    private final Consumer<String> warn;

    /** @param edit ends at the ring that the import leaves */
    RingRemarks(ObjectName ring, RingChange<ObjectName> edit, ExistingRing existing, Consumer<String> warn) {
        this.ring = ring;
        this.edit = edit;
        this.existing = existing;
        this.warn = warn;
    }

    /**
     * For an import that restores the file's buckets, at which the edit begins. It cannot tell whether the buckets or the
     * bindings were edited, so it says what it has done.
     *
     * @param unbound the destinations that keep their buckets although the file's bindings lack them
     */
    void warnOfRestore(List<ObjectName> unbound) {
        String edits = changedWeights();
        if (!edits.isEmpty()) {
            warn.accept("its buckets differ from the file's bindings or pins, which apply: " + edits + movement()
                    + ". Export the definitions again before the next edit, so that it moves few keys" + repetition());
        } else if (unbound.isEmpty() && !movement().isEmpty()) {
            warn.accept("its buckets replace those of the existing ring" + movement()
                    + ". To import only weights, delete this entry from \"rings\"" + repetition());
        }
        warnOfOperatorsWeights();
        if (!unbound.isEmpty()) {
            warnOfUnbound(unbound);
        }
    }

    /** For an import that applies only the file's bindings. The edit begins at the existing ring. */
    void warnOfBindings() {
        warn.accept("the file's bindings change it: " + changedWeights() + movement());
        warnOfOperatorsWeights();
    }

    private String changedWeights() {
        return listed(
                edit.weights().entrySet().stream()
                        .filter(entry -> entry.getValue().changed())
                        .toList(),
                entry -> describe(entry.getKey(), entry.getValue()));
    }

    private void warnOfOperatorsWeights() {
        edit.weights().forEach((destination, weight) -> {
            if (existing.hasOperatorsWeight(destination) && existing.weight(destination) != weight.after()) {
                warn.accept("it replaces the weight " + existing.weight(destination) + " that an operator had set for '"
                        + destination.name() + "'");
            }
        });
    }

    private String movement() {
        double moved = existing.movedBy(edit.after());
        return moved == 0 ? "" : String.format(Locale.ROOT, ". This import moves %.1f%% of all keys", 100 * moved);
    }

    /** Advice for an import that restores old buckets only because it is repeated. */
    private String repetition() {
        return movement().isEmpty()
                ? ""
                : ". A script that imports the file after each start should pass --skip-if-unchanged, or"
                        + " ?skip_if_unchanged=true over HTTP";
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
        List<String> queues = unbound.stream()
                .filter(destination -> destination.kind() == DestinationKind.QUEUE)
                .limit(MAX_LISTED)
                .map(ObjectName::name)
                .toList();
        warn.accept("the file has no binding for " + listed(unbound, ObjectName::toString)
                + ", but its ring has buckets for it, and they are imported" + movement() + ". To remove them, "
                + (queues.isEmpty()
                        ? "unbind the exchange"
                        : "run \"" + DefinitionDifferences.removal(ring.vhost(), ring.name(), queues) + "\"")
                + ", and export the definitions again" + repetition());
    }

    private static <T> String listed(List<T> all, Function<T, String> text) {
        return all.stream().limit(MAX_LISTED).map(text).collect(Collectors.joining(", "))
                + (all.size() > MAX_LISTED ? " and " + (all.size() - MAX_LISTED) + " more" : "");
    }
}
