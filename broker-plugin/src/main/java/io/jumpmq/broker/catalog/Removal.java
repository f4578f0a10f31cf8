package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.plugin.Destination;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** What goes when something goes: bindings with their ends, auto-delete exchanges with their last binding, holding queues with their exchanges. */
public final class Removal {
    private final List<Change> changes = new ArrayList<>();
    private final Set<SourcedBinding> removed = new HashSet<>();
    private final Map<ExchangeRecord, Integer> removedFrom = new HashMap<>();
    private final Set<Destination> deleted = new HashSet<>();

    /** To be deleted next: an exchange may take the next one with it, over any number of steps. */
    private final Deque<ExchangeRecord> unused = new ArrayDeque<>();

    private final Predicate<ExchangeRecord> goesWhenUnused;

    public Removal() {
        this(ExchangeRecord::autoDelete);
    }

    private Removal(Predicate<ExchangeRecord> goesWhenUnused) {
        this.goesWhenUnused = goesWhenUnused;
    }

    /** For what a node's absence deletes: no client has unbound anything, so a durable auto-delete exchange stays. */
    public static Removal keepingDurableExchanges() {
        return new Removal(exchange -> exchange.autoDelete() && !exchange.durable());
    }

    /**
     * For what a node's failure deletes. The exchanges of temporary queues stay too: a client may have declared one
     * again, and be waiting for this deletion to declare and bind its queue.
     */
    public static Removal keepingAwaitedExchanges() {
        return new Removal(keepingDurableExchanges()
                .goesWhenUnused
                .and(exchange -> exchange.bindings.stream()
                        .noneMatch(
                                binding -> binding.destination() instanceof QueueRecord queue && queue.isTemporary())));
    }

    public Removal queue(QueueRecord queue) {
        delete(queue);
        return deleteUnused();
    }

    private void delete(QueueRecord queue) {
        if (!queue.isDeleted() && deleted.add(queue)) {
            removeAll(queue.incoming);
            changes.add(new Change.QueueDeleted(queue.vhost(), queue.name()));
        }
    }

    public Removal exchange(ExchangeRecord exchange) {
        unused.add(exchange);
        return deleteUnused();
    }

    public Removal binding(ExchangeRecord source, BindingRecord binding) {
        remove(source, binding);
        return deleteUnused();
    }

    private Removal deleteUnused() {
        for (ExchangeRecord exchange = unused.poll(); exchange != null; exchange = unused.poll()) {
            if (deleted.add(exchange)) {
                for (BindingRecord binding : exchange.bindings) {
                    remove(exchange, binding);
                }
                removeAll(exchange.incoming);
                changes.add(new Change.ExchangeDeleted(exchange.vhost(), exchange.name()));
                QueueRecord holding = exchange.holdingQueue();
                if (holding != null) {
                    delete(holding);
                }
            }
        }
        return this;
    }

    /** By the names of their exchanges, and of each in the order made: the same on every node. */
    private void removeAll(Set<SourcedBinding> incoming) {
        incoming.stream()
                .sorted(Comparator.comparing(one -> one.source().name()))
                .forEach(one -> remove(one.source(), one.binding()));
    }

    private void remove(ExchangeRecord source, BindingRecord binding) {
        if (!removed.add(new SourcedBinding(source, binding))) {
            return;
        }
        changes.add(new Change.BindingRemoved(
                source.vhost(),
                source.name(),
                DestinationKind.of(binding.destination()),
                binding.destination().name(),
                binding.key(),
                binding.table()));
        int gone = removedFrom.merge(source, 1, Integer::sum);
        if (gone == source.bindings.size() && goesWhenUnused.test(source)) {
            unused.add(source);
        }
    }

    /** In the order in which they have to be applied. */
    public List<Change> changes() {
        return changes;
    }
}
