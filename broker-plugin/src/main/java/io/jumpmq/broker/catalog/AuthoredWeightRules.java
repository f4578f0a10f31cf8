package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a command does to the {@linkplain RingWeight#author authors} of its ring's weights. It changes no state.
 *
 * <ul>
 *   <li>A command that changes or pins a weight, or retires a queue, records the new weight with its author.
 *   <li>A file records its weight too, unless an operator has set one. The file's bind then undoes the operator's weight.
 *   <li>A bind that changes the weight leaves the record in place, and adds its own author.
 *   <li>Setting the weight that such a bind has chosen accepts it, and removes the record.
 * </ul>
 */
public final class AuthoredWeightRules {

    /** How many records of deleted destinations a ring keeps when it forgets the older ones. */
    static final int MAX_DELETED = 1_000;

    private final VirtualHost vhost;
    private final ExchangeRecord ring;
    private final Author author;
    private final List<Change> changes = new ArrayList<>();

    /** The earlier records that these changes replace. */
    private final Set<RingWeight> replaced = new HashSet<>();

    private AuthoredWeightRules(VirtualHost vhost, String exchange, Author author) {
        this.vhost = vhost;
        this.ring = vhost.requireExchange(exchange);
        this.author = author;
    }

    /**
     * Returns the changes that record the authors of a valid command's weights.
     *
     * @param decided the command's other changes
     */
    public static List<Change> decide(Catalog catalog, Command command, Author author, List<Change> decided) {
        String exchange = ringOf(command);
        if (exchange == null
                || !(command instanceof Command.InVirtualHost inVhost)
                || !catalog.cluster().has(CatalogFeature.AUTHORED_WEIGHTS)
                || decided.contains(new Change.ExchangeDeleted(inVhost.vhost(), exchange))) {
            return List.of();
        }
        VirtualHost vhost = catalog.requireVhost(inVhost.vhost());
        ExchangeRecord ring = vhost.exchange(exchange);
        return ring == null || !ring.hasRing()
                ? List.of()
                : new AuthoredWeightRules(vhost, exchange, author).changesOf(command, decided);
    }

    /** The exchange on which a command may set a weight; null if it sets none. */
    private static @Nullable String ringOf(Command command) {
        if (command instanceof Command.Bind bind) {
            return bind.source();
        }
        return command instanceof Command.OfWeights ofWeights ? ofWeights.exchange() : null;
    }

    private List<Change> changesOf(Command command, List<Change> decided) {
        if (command instanceof Command.Bind bind) {
            bind(bind, decided);
            return changes;
        } else if (command instanceof Command.SetWeights set) {
            set.weights().forEach(this::set);
        } else if (command instanceof Command.PinWeights pin) {
            pin.weights().forEach(this::pin);
        } else if (command instanceof Command.RestoreRing restore && !decided.isEmpty()) {
            Rings.changedWeights(vhost, restore).forEach(weight -> record(weight, author));
        } else if (command instanceof Command.RetireQueues) {
            decided.forEach(this::retire);
        } else if (command instanceof Command.RecordWeight imported) {
            recordImported(imported);
        }
        forgetOldestDeleted();
        return changes;
    }

    private void bind(Command.Bind bind, List<Change> decided) {
        RingWeight earlier = earlier(bind.kind(), bind.destination());
        if (!earlier.hasAuthor() || earlier.binder().equals(author.name())) {
            return;
        }
        int current = current(bind.kind(), bind.destination());
        boolean changesWeight = decided.stream()
                .anyMatch(change -> change instanceof Change.RetirementSet
                        || (change instanceof Change.BindingAdded added && Integer.parseInt(added.key()) != current));
        if (changesWeight) {
            changes.add(new Change.AuthoredWeightSet(vhost.name(), ring.name(), earlier.authoredForm(author.name())));
        }
    }

    private void set(Command.Weight weight) {
        RingWeight earlier = earlier(weight.kind(), weight.destination());
        if (weight.weight() != current(weight.kind(), weight.destination())) {
            record(weight, author);
        } else if (earlier.isUndoneAt(weight.weight())) {
            remove(earlier);
        }
    }

    /** The operator who has set a weight remains its author when another one pins it. */
    private void pin(Command.Weight weight) {
        RingWeight earlier = earlier(weight.kind(), weight.destination());
        if (!earlier.hasAuthor()
                || earlier.weight() != weight.weight()
                || earlier.author().role() != Author.Role.OPERATOR) {
            record(weight, author);
        }
    }

    /** A queue that has left the ring earlier only moves its messages, so its weight keeps the earlier author. */
    private void retire(Change change) {
        if (!(change instanceof Change.RetirementSet set)) {
            return;
        }
        String queue = set.retirement().queue();
        RingWeight earlier = earlier(DestinationKind.QUEUE, queue);
        if (set.retirement().hasDetour() || !earlier.hasAuthor() || earlier.weight() > 0) {
            record(new Command.Weight(DestinationKind.QUEUE, queue, 0), author);
        }
    }

    private void recordImported(Command.RecordWeight imported) {
        Command.Weight weight = imported.weight();
        RingWeight earlier = earlier(weight.kind(), weight.destination());
        if (!earlier.hasAuthor() || earlier.author().role() != Author.Role.OPERATOR) {
            record(
                    weight,
                    imported.author().equals(Author.FILE)
                            ? new Author(Author.Role.FILE, author.name())
                            : imported.author());
        }
    }

    private void record(Command.Weight weight, Author by) {
        RingWeight earlier = earlier(weight.kind(), weight.destination());
        replaced.add(earlier);
        if (earlier.hasAuthor()
                && earlier.weight() == weight.weight()
                && earlier.author().equals(by)
                && earlier.binder().isEmpty()) {
            return;
        }
        long epoch = Rings.require(vhost, ring.name()).state().epoch();
        changes.add(new Change.AuthoredWeightSet(
                vhost.name(),
                ring.name(),
                new Change.AuthoredWeight(weight.kind(), weight.destination(), weight.weight(), by, epoch, "")));
    }

    private void remove(RingWeight weight) {
        changes.add(new Change.AuthoredWeightRemoved(vhost.name(), ring.name(), weight.kind(), weight.destination()));
    }

    /**
     * Bounds the records of a ring whose queues come and go. It searches them only once they exceed the limit by the number
     * of bindings, so that an import of a large ring does not search them for each binding.
     */
    private void forgetOldestDeleted() {
        if (changes.isEmpty()
                || !vhost.ringWeights().hasMoreAuthorsThan(ring.name(), MAX_DELETED + ring.bindings.size())) {
            return;
        }
        vhost.ringWeights().of(ring.name()).stream()
                .filter(one -> destination(one.kind(), one.destination()) == null && !replaced.contains(one))
                .sorted(Comparator.comparingLong(RingWeight::ringEpoch).reversed())
                .skip(MAX_DELETED)
                .forEach(this::remove);
    }

    private RingWeight earlier(DestinationKind kind, String destination) {
        return vhost.ringWeights().of(ring.name(), kind, destination);
    }

    /** A destination's weight before the command. */
    private int current(DestinationKind kind, String name) {
        Destination destination = destination(kind, name);
        BindingRecord binding = destination == null ? null : ring.current.get(destination);
        return binding == null ? 0 : Integer.parseInt(binding.key());
    }

    private @Nullable Destination destination(DestinationKind kind, String name) {
        return kind == DestinationKind.QUEUE ? vhost.queue(name) : vhost.exchange(name);
    }
}
