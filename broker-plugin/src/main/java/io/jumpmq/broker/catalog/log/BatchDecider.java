package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.NewRings;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.decision.ShovelBindings;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Turns a batch of commands into the changes that take effect together. It changes no state, and runs on the catalog's loop. */
final class BatchDecider {
    private final Catalog catalog;
    private final Incarnation node;
    private final Runnable progress;

    BatchDecider(Catalog catalog, Incarnation node, Runnable progress) {
        this.catalog = catalog;
        this.node = node;
        this.progress = progress;
    }

    /**
     * Decides all commands of a batch.
     *
     * @throws RefusedCommandException if one of them is refused
     */
    CatalogLog.Decision decide(CatalogLog.Batch batch) {
        List<Command> commands = batch.commands();
        List<Change> decided = commands.size() == 1 ? decide(catalog, batch, 0, ring -> false) : rehearse(batch);
        List<Change> following = ShovelBindings.following(
                catalog, decided, () -> rebuilt(Excerpt.forBuffers(catalog, decided), decided), node);
        List<Change> changes = following.isEmpty()
                ? decided
                : Stream.concat(decided.stream(), following.stream()).toList();
        List<Change> noted = Rings.noted(changes, catalog, batch.atMillis(), batch.user());
        boolean durable = batch.awaited() && (commands.size() > 1 || !following.isEmpty() || isAnyDurable(changes));
        return new CatalogLog.Decision(changes, noted, durable);
    }

    private boolean isAnyDurable(List<Change> changes) {
        for (Change change : changes) {
            if (catalog.isDurable(change)) {
                return true;
            }
        }
        return false;
    }

    private List<Change> decide(Catalog by, CatalogLog.Batch batch, int index, Predicate<ExchangeRecord> isNew) {
        progress.run();
        try {
            return Decisions.decide(by, batch.commands().get(index), Authors.of(batch.user()), isNew);
        } catch (AmqpException e) {
            throw new RefusedCommandException(index, e);
        }
    }

    /**
     * Decides several commands on a copy of the catalog, since each may depend on the one before, and any may be
     * refused.
     */
    private List<Change> rehearse(CatalogLog.Batch batch) {
        List<Command> commands = batch.commands();
        Catalog copy = rebuilt(Excerpt.forCommands(catalog, commands), List.of());
        NewRings rings = new NewRings(catalog, copy, commands);
        List<Change> all = new ArrayList<>();
        for (int i = 0; i < commands.size(); i++) {
            List<Change> changes = decide(copy, batch, i, rings::contains);
            copy.applyAll(changes);
            all.addAll(changes);
        }
        return rings.combine(all);
    }

    /** Returns a copy of the catalog that is built from a snapshot, with these changes applied. */
    private Catalog rebuilt(List<Change> snapshot, List<Change> changes) {
        Catalog copy = new Catalog(catalog.exchangeTypes(), CatalogObserver.NONE);
        copy.applyAll(snapshot, progress);
        copy.applyAll(changes, progress);
        return copy;
    }
}
