package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;

/** Commands, and where in the file each comes from. */
final class ImportCommands {
    private final List<Command> commands = new ArrayList<>();
    private final List<String> places = new ArrayList<>();

    void add(String place, Command command) {
        places.add(place);
        commands.add(command);
    }

    /**
     * Carries them out, all or none.
     *
     * @throws HttpError when one is refused; it names the element
     */
    void carryOut(CatalogActor catalog, String user) {
        if (commands.isEmpty()) {
            return;
        }
        try {
            catalog.administer(commands, user).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RefusedCommandException refused) {
                throw HttpError.badRequest(
                        places.get(refused.index()) + ": " + refused.reason().getMessage());
            } else if (e.getCause() instanceof AmqpException refused) {
                throw HttpError.of(refused);
            }
            throw e;
        }
    }
}
