package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.HarmQuestion;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Says how many messages a verb would destroy as a side effect, and asks if there is a terminal. Without one the verb goes on, so
 * that a script's result does not depend on the current traffic.
 */
final class Previews {
    /** The answers of a broker that has no preview, such as RabbitMQ, and those to a request that the verb's own will repeat. */
    private static final Set<Integer> NO_PREVIEW = Set.of(400, 401, 403, 404, 405, 406);

    private Previews() {}

    static void confirmShovelDeletion(CtlCommand ctl, String name) {
        String path = ManagementClient.path("shovels", "vhost", ctl.vhost, name, "deletion");
        confirm(
                ctl,
                new HarmQuestion<>(
                        "Delete the shovel?",
                        () -> ifAvailable(() -> ctl.client().get(path)),
                        // An unknown backlog needs a confirmation too.
                        preview -> preview.path("backlog").isNull()
                                ? 1
                                : preview.path("backlog").asLong(),
                        preview -> preview.path("description").asText()));
    }

    static void confirmPolicyChange(CtlCommand ctl, Supplier<JsonNode> preview) {
        confirm(ctl, HarmQuestion.aboutLosses("Change the policies anyway?", () -> ifAvailable(preview)));
    }

    private static void confirm(CtlCommand ctl, HarmQuestion<JsonNode> question) {
        JsonNode preview = question.preview().get();
        if (question.harm().applyAsLong(preview) > 0) {
            ctl.console().printError("Warning: " + question.description().apply(preview));
            if (ctl.console().interactive() && !question.isConfirmed(ctl.console(), preview)) {
                throw new CtlException(ExitCodes.NO, "Nothing was changed.");
            }
        }
    }

    private static JsonNode ifAvailable(Supplier<JsonNode> preview) {
        try {
            return preview.get();
        } catch (ManagementException e) {
            if (NO_PREVIEW.contains(e.status())) {
                return MissingNode.getInstance();
            }
            throw e;
        }
    }
}
