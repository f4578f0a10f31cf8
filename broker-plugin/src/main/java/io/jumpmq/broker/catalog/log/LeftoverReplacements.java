package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LeftoverExchanges;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The changes that one request makes to {@link LeftoverExchanges}. Those of an import are tried out on a copy of the catalog,
 * because each may depend on the one before, and because the import may still be refused. A single declaration needs no copy.
 *
 * <p>An import uses one instance while it reads its file, to compare the rest of the file with the result. The catalog
 * uses another when it proposes the import, because clients may have declared or bound the exchanges meanwhile. Only the
 * catalog's loop may try out a declaration.
 */
public final class LeftoverReplacements {
    private final Catalog catalog;
    private final LeftoverExchanges leftovers;
    private final Runnable progress;
    private final Consumer<List<Change>> admitCopy;

    /** The virtual host and name of each declared exchange. Only the first declaration may differ from it. */
    private final Set<List<String>> declared = new HashSet<>();

    private final List<Command> commands = new ArrayList<>();

    /** For each of those commands, the index of the import's declaration that needs it. */
    private final List<Integer> origins = new ArrayList<>();

    /** The import's own commands; empty for any other request. */
    private List<Command> imported = List.of();

    /** Null until an exchange changes, so that most imports copy nothing. */
    private @Nullable Catalog copy;

    /** @param admitCopy receives the changes that will build the copy, and throws an {@link AmqpException} to refuse it */
    LeftoverReplacements(
            Catalog catalog, LeftoverExchanges leftovers, Runnable progress, Consumer<List<Change>> admitCopy) {
        this.catalog = catalog;
        this.leftovers = leftovers;
        this.progress = progress;
        this.admitCopy = admitCopy;
    }

    /** The catalog as the declarations so far would leave it. */
    public Catalog result() {
        return copy == null ? catalog : copy;
    }

    /**
     * Tries out a declaration, and returns whether it changes or replaces a leftover exchange.
     *
     * @throws AmqpException if the catalog would refuse that, or the heap has no room for the copy
     */
    public boolean tryOut(Command.DeclareExchange given) {
        Command plain = new AwaitArgument(List.of(given), AwaitArgument.Scope.SELF)
                .commands()
                .get(0);
        List<Command> needed = plain instanceof Command.DeclareExchange declare ? prepare(declare) : List.of();
        applyToCopy(needed);
        return !needed.isEmpty();
    }

    /** Notes and returns the commands that a declaration needs. If there are any, the copy exists afterwards. */
    private List<Command> prepare(Command.DeclareExchange declare) {
        if (!declared.add(List.of(declare.vhost(), declare.name()))) {
            return List.of();
        }
        List<Command> needed = leftovers.replacement(declare, result());
        if (!needed.isEmpty() && copy == null) {
            List<Change> snapshot = catalog.snapshot();
            admitCopy.accept(snapshot);
            copy = new Catalog(catalog.exchangeTypes(), CatalogObserver.NONE);
            copy.applyAll(snapshot, progress);
        }
        commands.addAll(needed);
        return needed;
    }

    private void applyToCopy(List<Command> prepared) {
        for (Command command : prepared) {
            Catalog trial = Objects.requireNonNull(copy);
            trial.applyAll(Decisions.decide(trial, command), progress);
        }
    }

    /**
     * Returns the batch that carries out a request's commands. If it is refused, no exchange changes.
     *
     * @throws AmqpException if the heap has no room for an import's copy
     */
    List<Command> batchOf(List<Command> asked, boolean isImport) {
        if (isImport) {
            imported = asked;
            return batchOfImport();
        }
        return asked.size() == 1 && asked.get(0) instanceof Command.DeclareExchange declare
                ? batchOfDeclaration(declare)
                : asked;
    }

    private List<Command> batchOfDeclaration(Command.DeclareExchange declare) {
        List<Command> needed = leftovers.replacement(declare, catalog);
        if (!needed.isEmpty()) {
            return needed;
        }
        leftovers.markDeclared(declare);
        return List.of(leftovers.shares(declare) ? new Command.RedeclareExchange(declare) : declare);
    }

    /** The commands that the import's declarations of leftover exchanges need, and then its own. */
    private List<Command> batchOfImport() {
        boolean isRefused = false;
        for (int i = 0; i < imported.size() && !isRefused; i++) {
            if (imported.get(i) instanceof Command.DeclareExchange declare && leftovers.contains(declare)) {
                List<Command> needed = prepare(declare);
                try {
                    applyToCopy(needed);
                } catch (AmqpException e) {
                    isRefused = true; // The batch has the refused command, so it fails with the same error.
                }
                while (origins.size() < commands.size()) {
                    origins.add(i);
                }
            }
        }
        copy = null; // The batch is decided on a copy of its own.
        List<Command> batch = new ArrayList<>(commands);
        batch.addAll(imported);
        return batch;
    }

    /** Takes the outcome of {@linkplain #batchOf the batch}, and returns that of the request's own commands. */
    CatalogLog.Outcome conclude(CatalogLog.Outcome outcome) {
        if (outcome instanceof CatalogLog.Outcome.Refused refused && refused.index() >= 0) {
            int index = refused.index();
            return new CatalogLog.Outcome.Refused(
                    index < origins.size() ? origins.get(index) : index - origins.size(), refused.reason());
        } else if (outcome.failure() == null) {
            for (Command command : imported) {
                if (command instanceof Command.DeclareExchange declare) {
                    leftovers.markDeclared(declare);
                }
            }
        }
        return outcome;
    }
}
