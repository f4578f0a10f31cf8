package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.management.api.parameters.MissingReplicas;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The verbs for policies. */
final class PolicyVerbs {
    private PolicyVerbs() {}

    static void addTo(Map<String, Verb> all) {
        String policy = " [--priority <priority>] [--apply-to <apply-to>] <name> <pattern> <definition>";
        all.put("list_policies", Listings.POLICIES.verb("list_policies", 0));
        all.put("list_operator_policies", Listings.OPERATOR_POLICIES.verb("list_operator_policies", 0));
        all.put("set_policy", new Verb("set_policy" + policy, 3, 3, (ctl, args) -> setPolicy(ctl, args, false)));
        all.put(
                "set_operator_policy",
                new Verb("set_operator_policy" + policy, 3, 3, (ctl, args) -> setPolicy(ctl, args, true)));
        all.put("clear_policy", new Verb("clear_policy <name>", 1, 1, (ctl, args) -> clearPolicy(ctl, args, false)));
        all.put(
                "clear_operator_policy",
                new Verb("clear_operator_policy <name>", 1, 1, (ctl, args) -> clearPolicy(ctl, args, true)));
    }

    private static void setPolicy(CtlCommand ctl, List<String> arguments, boolean operator) {
        ctl.banner(ctl.line(
                "Setting %s \"%s\" for pattern \"%s\" to \"%s\" with priority \"%d\" for vhost \"%s\" ...",
                operator ? "operator policy override" : "policy",
                arguments.get(0),
                arguments.get(1),
                arguments.get(2),
                ctl.priority,
                ctl.vhost));
        Map<String, Object> policy = new LinkedHashMap<>();
        policy.put("pattern", arguments.get(1));
        policy.put("definition", JsonArgument.object(arguments.get(2)));
        policy.put("priority", ctl.priority);
        policy.put("apply-to", ctl.applyTo);
        String path = ManagementClient.path(operator ? "operator-policies" : "policies", ctl.vhost, arguments.get(0));
        JsonNode before = definitionAt(ctl, path);
        Previews.confirmPolicyChange(ctl, () -> ctl.client().post(path + "/preview", policy));
        ctl.client().put(path, policy);
        printWarnings(ctl, path, before);
    }

    /** Missing if there is no such policy yet, or the node does not tell. */
    private static JsonNode definitionAt(CtlCommand ctl, String path) {
        try {
            return ctl.client().get(path).path("definition");
        } catch (ManagementException e) { // The request that sets the policy reports what matters.
            return MissingNode.getInstance();
        }
    }

    private static void printWarnings(CtlCommand ctl, String path, JsonNode before) {
        ctl.console().flush();
        try {
            JsonNode policy = ctl.client().get(path);
            List<String> removed = before.propertyStream()
                    .map(Map.Entry::getKey)
                    .filter(key -> !policy.path("definition").has(key))
                    .sorted()
                    .toList();
            if (!removed.isEmpty()) {
                ctl.console()
                        .printError("Warning: this has replaced the whole policy, which no longer sets "
                                + String.join(", ", removed) + ".");
            }
            if (policy.has("warning")) {
                ctl.console().printError("Warning: " + policy.path("warning").asText());
            }
            policy.path("ignored_settings")
                    .valueStream()
                    .map(PolicyVerbs::ignoredSetting)
                    .filter(setting -> !MissingReplicas.covers(setting))
                    .forEach(setting -> ctl.console().printError("Warning: " + setting));
            for (JsonNode conflict : policy.path("policy_conflicts")) {
                ctl.console()
                        .err()
                        .println("Warning: " + conflict.path("message").asText());
            }
        } catch (ManagementException e) { // Only warn: the policy itself has been set.
            ctl.console().err().println("Warning: cannot check for conflicts with other policies: " + e.getMessage());
        }
    }

    private static IgnoredSetting ignoredSetting(JsonNode setting) {
        return new IgnoredSetting(
                setting.path("key").asText(),
                setting.path("policy").asText(),
                setting.path("reason").asText());
    }

    private static void clearPolicy(CtlCommand ctl, List<String> arguments, boolean operator) {
        ctl.banner(ctl.line(
                "Clearing %s \"%s\" on vhost \"%s\" ...",
                operator ? "operator policy" : "policy", arguments.get(0), ctl.vhost));
        String path = ManagementClient.path(operator ? "operator-policies" : "policies", ctl.vhost, arguments.get(0));
        Previews.confirmPolicyChange(ctl, () -> ctl.client().get(path + "/deletion"));
        try {
            ctl.client().delete(path);
        } catch (ManagementException e) {
            throw e.isNotFound() ? new CtlException(CtlException.DATA, "Error:\nParameter does not exist") : e;
        }
    }
}
