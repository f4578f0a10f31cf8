package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.plugin.RefusedException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * A file's bindings of one ring. Of several for one destination, only the last is applied: the others would move keys
 * away and back at each import.
 */
final class RingBindings {
    /** @param isReplaced whether a later file of {@code load_definitions} binds the same destination */
    private record Binding(ImportElement element, Command.Bind bind, boolean isReplaced) {}

    private final ImportPlan plan;
    private final ObjectName ring;
    private final ExistingRing existing;

    /** The last binding of each destination, in the file's order. */
    private final Map<ObjectName, Binding> last = new LinkedHashMap<>();

    RingBindings(ImportPlan plan, ObjectName ring) {
        this.plan = plan;
        this.ring = ring;
        this.existing = ExistingRing.of(plan.catalog(), ring);
    }

    /** The ring as it was before the import. */
    ExistingRing existing() {
        return existing;
    }

    /** The command that makes the import start again if the ring has changed since it was read. */
    Command epochCheck() {
        return new Command.SetWeights(ring.vhost(), ring.name(), List.of(), OptionalLong.of(existing.epoch()));
    }

    void add(ImportElement element, Command.Bind bind) {
        ObjectName destination = new ObjectName(bind.vhost(), bind.kind(), bind.destination());
        element.add(bind, List.of(ring, destination));
        boolean isReplaced = plan.startup()
                .filter(files -> files.isBoundLater(element.fields().node()))
                .isPresent();
        Binding earlier = last.remove(destination);
        last.put(destination, new Binding(element, bind, isReplaced));
        if (earlier != null && existing.weight(destination) > 0) {
            earlier.element.omit(earlier.bind);
        }
        // Repeating an operator's weight would make the ring forget the key of the client's bind.
        if (isReplaced || (bind.arguments().isEmpty() && existing.hasOperatorsWeight(destination, bind.key()))) {
            element.omit(bind);
        }
    }

    /** The weight that the file gives each destination, in the file's order. */
    Map<ObjectName, Integer> weights() {
        Map<ObjectName, Integer> weights = new LinkedHashMap<>();
        last.forEach((destination, binding) -> {
            try {
                weights.put(destination, ConsistentHashExchange.weight(binding.bind.key()));
            } catch (RefusedException e) {
                // The catalog refuses that binding, with an error that names it.
            }
        });
        return weights;
    }

    /** The weights that these bindings change on the existing ring. */
    private Map<ObjectName, Integer> changes() {
        Map<ObjectName, Integer> changes = weights();
        last.forEach((destination, binding) -> {
            if (binding.isReplaced || binding.element.isSkipped()) {
                changes.remove(destination);
            }
        });
        changes.replaceAll((destination, weight) -> existing.pin(destination).orElse(weight));
        changes.entrySet().removeIf(change -> change.getValue() == existing.weight(change.getKey()));
        return changes;
    }

    /**
     * Makes the catalog list each weight as undone that a user has set since the export, and that these bindings replace.
     * The catalog records an operator's weight only if it differs from the key of the last bind. A bind while the weight
     * is pinned changes that key and nothing else, so the record exists when the binding itself is applied.
     */
    void recordUndoneWeights(long exportedEpoch) {
        if (!plan.catalog().cluster().allKnow(ClusterRecord.OPERATOR_WEIGHTS)) {
            return;
        }
        changes().keySet().stream()
                .filter(destination -> existing.hasUnrecordedWeight(destination, exportedEpoch))
                .forEach(destination -> {
                    Binding binding = Objects.requireNonNull(last.get(destination));
                    Command.Weight present =
                            new Command.Weight(destination.kind(), destination.name(), existing.weight(destination));
                    binding.element.first(List.of(
                            epochCheck(),
                            new Command.PinWeights(ring.vhost(), ring.name(), List.of(present)),
                            binding.bind,
                            new Command.UnpinWeight(
                                    ring.vhost(), ring.name(), destination.kind(), destination.name())));
                });
    }

    /** Warns if these bindings have moved keys. Call it once they are applied, unless the file's buckets were too. */
    void warnOfChanges() {
        ImportReport.Item item = new ImportReport.Item(
                DefinitionSection.RINGS.key(),
                ring.name(),
                ring.vhost(),
                "ring '" + ring.name() + "' in vhost '" + ring.vhost() + "'");
        Map<ObjectName, Integer> changes = changes();
        if (!changes.isEmpty() && !existing.isEmpty()) {
            new RingRemarks(
                            ring,
                            new EditedRing(existing.state(), changes).change(),
                            existing,
                            reason -> plan.report().warn(item, reason))
                    .warnOfBindings();
        }
    }
}
