package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Author;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.RingWeight;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.plugin.RefusedException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A file's bindings of one ring. Of several for one destination, only the last is applied: the others would move keys
 * away and back at each import.
 */
final class RingBindings {
    /**
     * @param recording the command that makes the file the author of the weight
     * @param isReplaced whether a later file of {@code load_definitions} binds the same destination
     */
    private record Binding(ImportElement element, Command.Bind bind, Optional<Command> recording, boolean isReplaced) {}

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
        if (plan.isStartup() && bind.kind() == DestinationKind.QUEUE) {
            plan.node().startupBindings().add(ring.vhost(), ring.name(), bind.destination());
            if (staysRetired(bind)) {
                element.skip("the broker has retired the queue, because it had no consumer. It returns to the ring when"
                        + " a client binds it, or with: "
                        + new NextCommand(
                                "ring set", ring.vhost(), ring.name(), bind.destination() + "=" + bind.key()));
                return;
            }
        }
        if (existing.isRetiring(destination)) {
            element.warn("the queue is retiring, so the binding takes effect when its messages have moved");
        }
        element.add(bind, List.of(ring, destination));
        boolean isReplaced = plan.startup()
                .filter(files -> files.isBoundLater(element.fields().node()))
                .isPresent();
        Binding earlier = last.remove(destination);
        Optional<Command> recording = isReplaced ? Optional.empty() : recording(destination, bind);
        // The record precedes the bind, which would otherwise count as undoing the weight of an earlier file.
        recording.ifPresent(command -> element.first(List.of(command)));
        last.put(destination, new Binding(element, bind, recording, isReplaced));
        if (earlier != null && existing.weight(destination) > 0) {
            earlier.element.omit(earlier.bind);
            earlier.recording.ifPresent(earlier.element::omit);
        }
        // Repeating an operator's weight would make the ring forget the key of the client's bind.
        if (isReplaced || (bind.arguments().isEmpty() && existing.hasOperatorsWeight(destination, bind.key()))) {
            element.omit(bind);
        }
    }

    /** Whether a start leaves a queue off the ring. An empty ring needs every queue, because it drops all messages. */
    private boolean staysRetired(Command.Bind bind) {
        return !existing.isEmpty()
                && authored(bind).filter(RingWeight::isRetiredByBroker).isPresent();
    }

    private Optional<RingWeight> authored(Command.Bind bind) {
        return Optional.ofNullable(plan.catalog().vhost(ring.vhost()))
                .map(vhost -> vhost.ringWeights().of(ring.name(), bind.kind(), bind.destination()));
    }

    /** The weight that the file gives each destination, in the file's order. */
    Map<ObjectName, Integer> weights() {
        Map<ObjectName, Integer> weights = new LinkedHashMap<>();
        last.forEach(
                (destination, binding) -> weightOf(binding.bind).ifPresent(weight -> weights.put(destination, weight)));
        return weights;
    }

    private static Optional<Integer> weightOf(Command.Bind bind) {
        try {
            return Optional.of(ConsistentHashExchange.weight(bind.key()));
        } catch (RefusedException e) {
            return Optional.empty(); // The catalog refuses that binding, with an error that names it.
        }
    }

    /** The weights that these bindings change on the existing ring. */
    private Map<ObjectName, Integer> changes() {
        Map<ObjectName, Integer> changes = weights();
        last.forEach((destination, binding) -> {
            if (binding.isReplaced || binding.element.isSkipped() || existing.isRetiring(destination)) {
                changes.remove(destination);
            }
        });
        changes.replaceAll((destination, weight) -> existing.pin(destination).orElse(weight));
        changes.entrySet().removeIf(change -> change.getValue() == existing.weight(change.getKey()));
        return changes;
    }

    /**
     * The command that makes the file the author of a bind's weight. It is empty if a pin overrides that weight, or if the
     * ring already has it and no earlier file has set another.
     */
    private Optional<Command> recording(ObjectName destination, Command.Bind bind) {
        Optional<Integer> ofEarlierFile = authored(bind)
                .filter(set -> set.author().role() == Author.Role.FILE)
                .map(RingWeight::weight);
        return weightOf(bind)
                .filter(weight -> existing.pin(destination).isEmpty())
                .filter(weight -> weight != existing.weight(destination)
                        || !ofEarlierFile.orElse(weight).equals(weight))
                .map(weight -> new Command.RecordWeight(
                        ring.vhost(),
                        ring.name(),
                        new Command.Weight(bind.kind(), bind.destination(), weight),
                        Author.FILE));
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
            new RingRemarks(ring, existing, reason -> plan.report().warn(item, reason))
                    .warnOfBindings(new EditedRing(existing.state(), changes).change());
        }
    }
}
