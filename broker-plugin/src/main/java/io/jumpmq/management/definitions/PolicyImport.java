package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.broker.catalog.AtMostOnceWarning;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LocatorArgument;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.PolicyConflict;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.parameters.MissingReplicas;
import io.jumpmq.management.api.parameters.PolicyResources;
import io.jumpmq.management.http.Fields;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Imports policies and operator policies. A policy with a key that only RabbitMQ supports is skipped. Any other unknown key
 * refuses the file, because the queues would otherwise run without their limits.
 */
final class PolicyImport {
    private static final String SHARDS = "shards-per-node";

    private final ImportPlan plan;

    /** The file's policies with the elements that define them, by virtual host. */
    private final Map<String, Map<Policy, ImportElement>> policies = new LinkedHashMap<>();

    PolicyImport(ImportPlan plan) {
        this.plan = plan;
        plan.afterwards(() -> policies.forEach(this::warnOfMatches));
    }

    void add(ImportElement element, Fields policy, boolean operator) {
        if (!operator
                && !plan.isJumpMqExport()
                && policy.text("apply-to", "all").equals("streams")) {
            element.skip(DefinitionImport.NO_STREAMS);
            return;
        }
        plan.comparison().ifPresent(files -> files.addPolicy(element));
        List<String> unsupported = unsupportedKeys(policy.object("definition"), operator);
        String name = element.fields().requiredText("name");
        if (!unsupported.isEmpty()) {
            ObjectNode rest = policy.node().deepCopy();
            if (!rest.withObjectProperty("definition").without(unsupported).isEmpty()) {
                PolicyResources.command(element.vhost(), name, new Fields(rest), operator); // Refuses a wrong key.
            }
            element.skip("unsupported policy keys: " + String.join(", ", unsupported));
            return;
        }
        Command.SetPolicy command = PolicyResources.command(element.vhost(), name, policy, operator);
        element.add(command);
        policies.computeIfAbsent(command.vhost(), vhost -> new LinkedHashMap<>())
                .put(command.policy(), element);
        MissingReplicas.of(command.policy(), plan.nodes()).ifPresent(element::warn);
        if (command.policy().definition().keySet().stream().anyMatch(key -> key.startsWith("federation-"))) {
            element.warn(DefinitionImport.NO_FEDERATION);
        }
    }

    /** The keys of a definition that RabbitMQ 4.3 and its plugins accept, and JumpMQ does not. */
    private static List<String> unsupportedKeys(Fields definition, boolean operator) {
        List<String> keys;
        if (operator) {
            keys = List.of(LocatorArgument.MASTER);
        } else if (definition.has(SHARDS)) {
            keys = List.of("federation-upstream-pattern", SHARDS, "routing-key");
        } else {
            keys = List.of("federation-upstream-pattern"); // RabbitMQ refuses routing-key without shards-per-node.
        }
        return keys.stream().filter(definition::has).toList();
    }

    /** Whether one of the file's policies gets the {@link AtMostOnceWarning} on a queue's behalf. */
    boolean warnsOfAtMostOnce(QueueRecord queue) {
        return policies.getOrDefault(queue.vhost(), Map.of()).keySet().stream()
                .anyMatch(policy -> AtMostOnceWarning.isCausedBy(policy, queue));
    }

    /**
     * Warns of policies that match the same objects, so that only one of them applies, and gives the {@link
     * AtMostOnceWarning}. This runs after the import's commands, because only the catalog knows what the policies match.
     */
    private void warnOfMatches(String name, Map<Policy, ImportElement> elements) {
        VirtualHost vhost = plan.catalog().vhost(name);
        if (vhost == null) {
            return;
        }
        elements.forEach(
                (policy, element) -> AtMostOnceWarning.of(vhost, policy).ifPresent(element::warn));
        for (PolicyConflict conflict : PolicyConflict.in(vhost)) {
            ImportElement element = elements.getOrDefault(conflict.displaced(), elements.get(conflict.applied()));
            if (element != null) {
                element.warn(conflict.message());
            }
        }
    }
}
