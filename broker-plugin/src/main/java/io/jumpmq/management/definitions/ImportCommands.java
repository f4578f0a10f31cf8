package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;

/** The catalog commands of an import, each with the position of its element in the file. */
final class ImportCommands {
    /**
     * The stages of an import, in the order in which their commands run. Limits and policies do not affect objects that
     * exist already, so an export can contain objects that its own limits or policies would refuse. The import
     * therefore creates such objects before it sets the limit or policy.
     */
    enum Stage {
        /**
         * Virtual hosts, users, permissions and global parameters, and a virtual host's limits if they raise its {@code
         * max-queues}.
         */
        ACCESS,
        /** Exchanges, and the exchange-to-exchange bindings that one of the file's policies would forbid. */
        EXCHANGES,
        /** Policies, then queues, whose placement depends on policies, and then bindings and rings. */
        TOPOLOGY,
        /** The limits of virtual hosts, unless they raise {@code max-queues}. */
        LIMITS,
        /** Shovels. They come last, because a shovel declares any of its queues that does not exist yet. */
        SHOVELS
    }

    private record Step(Stage stage, String place, Command command, Predicate<String> isDispensable) {}

    private final List<Step> steps = new ArrayList<>();

    /**
     * Adds a command. The commands of a stage run in the order in which they are added.
     *
     * @param isDispensable receives the reason if the command is refused, and says whether to continue without it
     */
    void add(Stage stage, String place, Command command, Predicate<String> isDispensable) {
        steps.add(new Step(stage, place, command, isDispensable));
    }

    /**
     * Carries out all commands, apart from dispensable ones that are refused, or none.
     *
     * @throws HttpError if a command is refused; the error names its element
     */
    void carryOut(CatalogActor catalog, String user) {
        steps.sort(Comparator.comparing(Step::stage));
        while (!steps.isEmpty()) {
            try {
                catalog.administer(steps.stream().map(Step::command).toList(), user)
                        .join();
                return;
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof RefusedCommandException refused)) {
                    throw e.getCause() instanceof AmqpException failure ? HttpError.of(failure) : e;
                }
                Step step = steps.remove(refused.index());
                String reason = String.valueOf(refused.reason().getMessage());
                if (!step.isDispensable.test(reason)) {
                    throw HttpError.badRequest(step.place + ": " + reason);
                }
            }
        }
    }
}
