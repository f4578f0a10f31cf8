package io.jumpmq.management.api.parameters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import java.util.List;

/** Protects the messages in a shovel's {@linkplain ShovelBuffer buffer} when a new definition replaces the shovel. */
public final class ShovelBacklog {
    private ShovelBacklog() {}

    /**
     * Deletes the buffers that a new definition cannot use, but only if they are empty. Call it just before the
     * definition is stored; if that fails, the old shovel declares its buffer again.
     *
     * @throws HttpError if a buffer has messages, or cannot be reached
     */
    public static void dropUnusedBuffers(Broker broker, Shovel shovel, String user) {
        for (QueueRecord queue : shovel.droppedBuffers(broker.catalog())) {
            try {
                Call.await(new OperatorChannel(broker).deleteBuffer(queue, new DeleteRequest(false, true, true, user)));
            } catch (HttpError e) {
                throw new HttpError(
                        e.status(),
                        e.error(),
                        "this change would delete the messages that the shovel has collected (" + e.reason()
                                + "): wait until the shovel has moved them, or delete the shovel first");
            }
        }
    }

    /** Refuses a user who would inherit a buffer whose messages they could not read so far. */
    static void requireReadable(Call call, Shovel shovel) {
        Catalog catalog = call.broker().catalog();
        Shovel replaced = shovel.replaced(catalog);
        if (replaced == null || call.isAdministrator()) {
            return;
        }
        List<QueueRecord> inherited = shovel.asStored(catalog).buffers(catalog);
        for (ShovelBuffer buffer : ShovelBuffer.of(replaced, catalog)) {
            if (inherited.contains(buffer.queue())
                    && !call.user().allows(buffer.vhost().name(), Operation.READ, buffer.name())
                    && !buffer.uris().stream().allMatch(uri -> mayActAs(call.user(), replaced, uri, catalog))) {
                throw HttpError.notAuthorised("the shovel has collected messages with another user's permissions, and"
                        + " user '" + call.user().name() + "' may not read its queue '" + buffer.name()
                        + "': ask an administrator to change the shovel, or delete it first");
            }
        }
    }

    /** Whether the caller is the user of a shovel's URI, or can read that user's password in the shovel. */
    private static boolean mayActAs(Principal caller, Shovel shovel, ShovelUri uri, Catalog catalog) {
        String name = shovel.userAt(uri);
        String password = uri.password();
        User user = catalog.user(name);
        if (caller instanceof User && caller.name().equals(name)) {
            return true;
        }
        return password != null
                && (user == null
                        || (caller instanceof User && caller.name().equals(shovel.user()))
                        || user.password().matches(password.getBytes(UTF_8)));
    }
}
