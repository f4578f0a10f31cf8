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

    private record Step(Stage stage, String place, Command command) {}

    private final List<Step> steps = new ArrayList<>();

    /** Adds a command. The commands of a stage run in the order in which they are added. */
    void add(Stage stage, String place, Command command) {
        steps.add(new Step(stage, place, command));
    }

    /**
     * Carries out all commands, or none.
     *
     * @throws HttpError if a command is refused; the error names its element
     */
    void carryOut(CatalogActor catalog, String user) {
        if (steps.isEmpty()) {
            return;
        }
        steps.sort(Comparator.comparing(Step::stage));
        try {
            catalog.administer(steps.stream().map(Step::command).toList(), user).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RefusedCommandException refused) {
                throw HttpError.badRequest(steps.get(refused.index()).place + ": "
                        + refused.reason().getMessage());
            } else if (e.getCause() instanceof AmqpException refused) {
                throw HttpError.of(refused);
            }
            throw e;
        }
    }
}
