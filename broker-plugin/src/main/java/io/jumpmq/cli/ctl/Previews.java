package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.HarmQuestion;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Says how many messages a verb would destroy, and asks if there is a terminal. Without one the verb goes on, so that a script's
 * result does not depend on the current traffic. A script is warned only if a shovel or a policy destroys messages, and otherwise
 * gets the output of rabbitmqctl.
 */
final class Previews {
    /** The answers of a broker that has no preview, such as RabbitMQ, and those to a request that the verb's own will repeat. */
    private static final Set<Integer> NO_PREVIEW = Set.of(400, 401, 403, 404, 405, 406, 413);

    private Previews() {}

    static void confirmShovelDeletion(CtlCommand ctl, String name) {
        String path = ManagementClient.path("shovels", "vhost", ctl.vhost, name, "deletion");
        confirm(
                ctl,
                new HarmQuestion<>(
                        "Delete the shovel?",
                        () -> read(ctl, path),
                        // An unknown backlog needs a confirmation too.
                        preview -> preview.path("backlog").isNull()
                                ? 1
                                : preview.path("backlog").asLong(),
                        preview -> preview.path("description").asText()));
    }

    static void confirmPolicyChange(CtlCommand ctl, Supplier<JsonNode> preview) {
        confirm(ctl, HarmQuestion.aboutLosses("Change the policies anyway?", () -> ifAvailable(preview)));
    }

    /** Sends only the policies, because a broker without this preview may close the connection on a large body. */
    static void confirmImport(CtlCommand ctl, JsonNode definitions) {
        String path = ManagementClient.path("definitions-preview");
        ObjectNode policies = definitions.<ObjectNode>deepCopy().retain("policies", "parameters");
        if (policies.valueStream().anyMatch(section -> !section.isEmpty())) {
            confirm(
                    ctl,
                    HarmQuestion.aboutLosses(
                            "Import anyway?",
                            () -> ifAvailable(() -> ctl.client().post(path, policies))));
        }
    }

    static void confirmPurge(CtlCommand ctl, String queue) {
        String path = ManagementClient.path("queues", ctl.vhost, queue);
        confirmLoss(ctl, "Purge the queue?", () -> Stream.of(read(ctl, path)), "messages_ready");
    }

    static void confirmQueueDeletion(CtlCommand ctl, String queue) {
        String path = ManagementClient.path("queues", ctl.vhost, queue);
        confirmLoss(ctl, "Delete the queue?", () -> Stream.of(read(ctl, path)), "messages");
    }

    static void confirmVhostDeletion(CtlCommand ctl, String vhost) {
        String exchanges = ManagementClient.path("exchanges", vhost) + "?columns=messages_delayed";
        confirmLoss(
                ctl,
                "Delete the virtual host?",
                () -> Stream.concat(queuesOf(ctl, vhost), read(ctl, exchanges).valueStream()),
                "messages",
                "messages_delayed");
    }

    static void confirmClose(CtlCommand ctl, List<String> connections) {
        confirmClosing(ctl, "Close anyway?", Map.of("names", connections));
    }

    static void confirmUserDeletion(CtlCommand ctl, String user) {
        confirmClosing(ctl, "Delete the user, and close its connections?", Map.of("user", user));
    }

    private static void confirmClosing(CtlCommand ctl, String question, Map<String, ?> selection) {
        if (ctl.mayAsk()) {
            String path = ManagementClient.path("connections-preview");
            confirm(
                    ctl,
                    HarmQuestion.aboutLosses(
                            question, () -> ifAvailable(() -> ctl.client().post(path, selection))));
        }
    }

    private static Stream<JsonNode> queuesOf(CtlCommand ctl, String vhost) {
        return read(ctl, ManagementClient.path("queues", vhost) + "?columns=name,state,messages")
                .valueStream();
    }

    /** @param isUnknown whether a queue is down, so that it may have more messages than it has last reported */
    private record Loss(long messages, boolean isUnknown) {
        static Loss of(List<JsonNode> objects, String... counts) {
            return new Loss(
                    objects.stream()
                            .flatMap(object -> Stream.of(counts).map(object::path))
                            .mapToLong(JsonNode::asLong)
                            .sum(),
                    objects.stream()
                            .anyMatch(object -> object.path("state").asText().equals("down")));
        }

        long harm() {
            return messages + (isUnknown ? 1 : 0);
        }

        String description() {
            return "This deletes " + Amounts.counted(messages, "message") + "."
                    + (isUnknown ? " A queue is down, so there may be more." : "");
        }
    }

    /** @param counts the fields that count the messages which these objects lose */
    private static void confirmLoss(
            CtlCommand ctl, String question, Supplier<Stream<JsonNode>> objects, String... counts) {
        if (ctl.mayAsk()) {
            Supplier<Loss> preview = () -> Loss.of(objects.get().toList(), counts);
            confirm(ctl, new HarmQuestion<>(question, preview, Loss::harm, Loss::description));
        }
    }

    private static <P> void confirm(CtlCommand ctl, HarmQuestion<P> question) {
        P preview = question.preview().get();
        if (question.harm().applyAsLong(preview) > 0) {
            ctl.console().printError("Warning: " + question.description().apply(preview));
            if (ctl.mayAsk() && !question.isConfirmed(ctl.console(), preview)) {
                throw new CtlException(ExitCodes.NO, "Nothing was changed.");
            }
        }
    }

    private static JsonNode read(CtlCommand ctl, String path) {
        return ifAvailable(() -> ctl.client().get(path));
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
