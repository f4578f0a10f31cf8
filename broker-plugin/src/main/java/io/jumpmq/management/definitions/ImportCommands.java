package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.StaleEpochException;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionException;

/** Runs the catalog commands of an import's elements, in an order that the catalog accepts. */
final class ImportCommands {
    /**
     * The stages of an import, in the order in which their commands run. A limit does not affect objects that exist
     * already, so an export can contain objects that its own limits would refuse. The import therefore creates such
     * objects before it sets the limit.
     */
    private enum Stage {
        /**
         * Virtual hosts, users, permissions and global parameters, and a virtual host's limits if they raise its {@code
         * max-queues}.
         */
        ACCESS,
        EXCHANGES,
        /** The checks that the rings have not changed since the import has read them. */
        EPOCHS,
        /** Policies, then queues, whose placement depends on policies, and then bindings and rings. */
        TOPOLOGY,
        /** The limits of virtual hosts, unless they raise {@code max-queues}. */
        LIMITS,
        /** Shovels. They come last, because a shovel declares any of its queues that does not exist yet. */
        SHOVELS
    }

    private record Step(Stage stage, ImportElement element, Command command) {}

    private final Catalog catalog;
    private final List<Step> steps = new ArrayList<>();

    /** The commands of a stage run in the order of their elements. */
    ImportCommands(Catalog catalog, List<ImportElement> elements) {
        this.catalog = catalog;
        for (ImportElement element : elements) {
            for (Command command : element.commands()) {
                steps.add(new Step(stageOf(element, command), element, command));
            }
        }
        steps.sort(Comparator.comparing(Step::stage));
    }

    private Stage stageOf(ImportElement element, Command command) {
        if (command instanceof Command.SetVhostLimits set) {
            VirtualHost vhost = catalog.vhost(set.vhost());
            boolean isLooser = vhost != null
                    && set.limits().maxQueues().orElse(Integer.MAX_VALUE)
                            > vhost.limits().maxQueues().orElse(Integer.MAX_VALUE);
            return isLooser ? Stage.ACCESS : Stage.LIMITS;
        } else if (command instanceof Command.SetShovel) {
            return Stage.SHOVELS;
        } else if (command instanceof Command.DeclareExchange) {
            return Stage.EXCHANGES;
        } else if (command instanceof Command.SetWeights) {
            return Stage.EPOCHS;
        }
        return element.section().isInVhost() ? Stage.TOPOLOGY : Stage.ACCESS;
    }

    /**
     * Carries out all commands, apart from dispensable ones that are refused, or none.
     *
     * @throws HttpError if a command is refused; the error names its element
     */
    void carryOut(CatalogActor actor, String author) throws RingChangedException {
        while (!steps.isEmpty()) {
            try {
                actor.importAll(steps.stream().map(Step::command).toList(), author)
                        .join();
                return;
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof RefusedCommandException refused)) {
                    throw e.getCause() instanceof AmqpException failure ? HttpError.of(failure) : e;
                }
                Step step = steps.remove(refused.index());
                if (refused.reason() instanceof StaleEpochException
                        && step.command instanceof Command.SetWeights check) {
                    throw new RingChangedException(ObjectName.exchange(check.vhost(), check.exchange()));
                }
                if (!step.element.dispenseWith(step.command, refused.reason())) {
                    throw step.element.refusal(String.valueOf(refused.reason().getMessage()));
                }
            }
        }
    }
}
