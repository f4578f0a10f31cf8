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

/**
 * Collects the deletions that follow from one deletion: the bindings of a deleted queue or exchange, auto-delete
 * exchanges that lose their last binding, and the holding queues of deleted exchanges.
 */
public final class Removal {
    private final List<Change> changes = new ArrayList<>();
    private final Set<SourcedBinding> removed = new HashSet<>();
    private final Map<ExchangeRecord, Integer> removedFrom = new HashMap<>();
    private final Set<Destination> deleted = new HashSet<>();

    /** The exchanges to delete next. Each deletion may leave another auto-delete exchange unused. */
    private final Deque<ExchangeRecord> unused = new ArrayDeque<>();

    private final Predicate<ExchangeRecord> goesWhenUnused;

    public Removal() {
        this(ExchangeRecord::autoDelete);
    }

    private Removal(Predicate<ExchangeRecord> goesWhenUnused) {
        this.goesWhenUnused = goesWhenUnused;
    }

    /**
     * Keeps durable auto-delete exchanges that lose their last binding. This is for deletions that a node's absence
     * causes, where no client has unbound anything.
     */
    public static Removal keepingDurableExchanges() {
        return new Removal(exchange -> exchange.autoDelete() && !exchange.durable());
    }

    /**
     * As {@link #keepingDurableExchanges}, but also keeps the auto-delete exchanges to which temporary queues are
     * bound. This is for deletions that a node's failure causes: a reconnected client may have redeclared such an
     * exchange, and be waiting to redeclare and bind its queue.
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

    /** Removes bindings by exchange name and then in order of creation, so that the order is the same on every node. */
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

    /** Returns the changes in the order in which they must be applied. */
    public List<Change> changes() {
        return changes;
    }
}
