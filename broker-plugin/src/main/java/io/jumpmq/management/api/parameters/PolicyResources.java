package io.jumpmq.management.api.parameters;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.AtMostOnceWarning;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.PolicyConflict;
import io.jumpmq.broker.catalog.RetirementPermissions;
import io.jumpmq.broker.catalog.SpreadWarning;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code /policies} and {@code /operator-policies}. */
public final class PolicyResources {
    /**
     * With {@code ha-mode: nodes}, the value of this policy key is a list of node names. A {@link Policy} has no list
     * values, so it holds them as one comma-separated string.
     */
    private static final String MIRRORS = "ha-params";

    private record InVhost(VirtualHost vhost, Policy policy, List<PolicyConflict> conflicts) {}

    public void addTo(Routes routes) {
        addTo(routes, "/policies", false);
        addTo(routes, "/operator-policies", true);
    }

    private void addTo(Routes routes, String path, boolean operator) {
        routes.get(path, call -> list(call, ManagedVhosts.all(call), operator))
                .get(path + "/{vhost}", call -> list(call, List.of(ManagedVhosts.require(call)), operator))
                .get(path + "/{vhost}/{name}", call -> {
                    Policy policy = one(call, operator);
                    List<PolicyConflict> conflicts =
                            conflicts(ManagedVhosts.require(call), operator).getOrDefault(policy.name(), List.of());
                    return Listing.of(
                            call, document(new InVhost(ManagedVhosts.require(call), policy, conflicts), nodes(call)));
                })
                .put(path + "/{vhost}/{name}", call -> require(call, operator), call -> put(call, operator))
                .delete(path + "/{vhost}/{name}", call -> {
                    require(call, operator);
                    one(call, operator);
                    requireRetirements(call, operator, null);
                    call.carryOut(new Command.DeletePolicy(call.at("vhost"), call.at("name"), operator));
                    return Answer.done();
                });
    }

    /** Refuses a user who may not change the policies of this kind. */
    public static void require(Call call, boolean operator) {
        if (operator) {
            call.requireAdministrator();
        } else if (!call.isAdministrator()) {
            call.requirePolicymaker();
            ManagedVhosts.require(call);
        }
    }

    /**
     * Refuses a change that lets a ring retire queues which the user may not retire. Deleting or narrowing a policy can
     * do that too, because another one then applies.
     *
     * @param replacement what replaces the path's policy; null if it is deleted
     */
    private static void requireRetirements(Call call, boolean operator, @Nullable Policy replacement) {
        if (!call.isAdministrator()) {
            VirtualHost vhost = ManagedVhosts.require(call);
            RetirementPermissions.requirePolicies(
                    vhost, after(call, operator, replacement), call.authorization(vhost)::requireAutomaticRetirement);
        }
    }

    /** The virtual host's policies after the path's policy is replaced, or deleted if the replacement is null. */
    public static List<Policy> after(Call call, boolean operator, @Nullable Policy replacement) {
        Stream<Policy> others = ManagedVhosts.require(call).policies().stream()
                .filter(other -> other.operator() != operator || !other.name().equals(call.at("name")));
        return Stream.concat(others, Stream.ofNullable(replacement)).toList();
    }

    private static Answer list(Call call, List<VirtualHost> vhosts, boolean operator) {
        List<InVhost> all = new ArrayList<>();
        for (VirtualHost vhost : vhosts) {
            Map<String, List<PolicyConflict>> conflicts = conflicts(vhost, operator);
            vhost.policies().stream()
                    .filter(policy -> policy.operator() == operator)
                    .forEach(policy ->
                            all.add(new InVhost(vhost, policy, conflicts.getOrDefault(policy.name(), List.of()))));
        }
        int nodes = nodes(call);
        return Listing.of(
                call,
                all,
                Comparator.comparing((InVhost one) -> one.vhost.name()).thenComparing(one -> one.policy.name()),
                one -> one.policy.name(),
                one -> document(one, nodes));
    }

    private static int nodes(Call call) {
        return call.cluster().members().size();
    }

    /**
     * The conflicts of each policy, by its name. Two policies conflict if both match an object, to which only one can
     * apply.
     */
    private static Map<String, List<PolicyConflict>> conflicts(VirtualHost vhost, boolean operator) {
        Map<String, List<PolicyConflict>> byName = new HashMap<>();
        for (PolicyConflict conflict : PolicyConflict.in(vhost)) {
            if (conflict.applied().operator() == operator) {
                for (Policy policy : List.of(conflict.applied(), conflict.displaced())) {
                    byName.computeIfAbsent(policy.name(), name -> new ArrayList<>())
                            .add(conflict);
                }
            }
        }
        return byName;
    }

    private static Policy one(Call call, boolean operator) {
        Policy policy = ManagedVhosts.require(call).policy(call.at("name"), operator);
        if (policy == null) {
            throw HttpError.notFound();
        }
        return policy;
    }

    private static Answer put(Call call, boolean operator) {
        VirtualHost vhost = ManagedVhosts.require(call);
        boolean isNew = vhost.policy(call.at("name"), operator) == null;
        Command.SetPolicy command = command(vhost.name(), call.at("name"), call.json(), operator);

        requireRetirements(call, operator, command.policy());
        call.carryOut(command);
        ReplicationLog.carriedOut(call, command);
        return Answer.put(isNew);
    }

    /**
     * The command that sets a policy from these fields.
     *
     * @throws HttpError if they are invalid
     */
    public static Command.SetPolicy command(String vhost, String name, Fields fields, boolean operator) {
        fields.require("pattern", "definition");
        JsonNode given = fields.object("definition").node();
        Map<String, Object> definition = new LinkedHashMap<>();
        given.properties().forEach(entry -> definition.put(entry.getKey(), value(entry.getKey(), entry.getValue())));
        JsonNode priority = fields.node().path("priority");
        if (!priority.isMissingNode() && !(priority.isNumber() && priority.asDouble() == priority.asInt())) {
            throw HttpError.badRequest("priority must be a 32-bit integer, not " + priority);
        }
        try {
            return new Command.SetPolicy(
                    vhost,
                    Policy.of(
                            name,
                            fields.requiredText("pattern"),
                            Policy.Target.named(fields.text("apply-to", Policy.Target.ALL.text())),
                            priority.asInt(),
                            definition,
                            operator));
        } catch (AmqpException e) {
            throw HttpError.of(e);
        }
    }

    /** A policy's document, for listings and for definitions. */
    public static Map<String, @Nullable Object> document(String vhost, Policy policy) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("vhost", vhost);
        map.put("name", policy.name());
        map.put("pattern", policy.pattern().text());
        map.put("apply-to", policy.target().text());
        map.put("definition", shown(policy.declared()));
        map.put("priority", policy.priority());
        return map;
    }

    /** A policy's definition in the form in which the user gave it. */
    private static Map<String, Object> shown(Map<String, Object> definition) {
        if (!"nodes".equals(definition.get("ha-mode")) || !(definition.get(MIRRORS) instanceof String names)) {
            return definition;
        }
        Map<String, Object> shown = new LinkedHashMap<>(definition);
        shown.put(MIRRORS, names.isEmpty() ? List.of() : List.of(names.split(",", -1)));
        return shown;
    }

    private static Object value(String key, JsonNode value) {
        if (value.isIntegralNumber() && value.canConvertToLong()) {
            return value.longValue();
        } else if (value.isTextual()) {
            return value.textValue();
        } else if (value.isNumber()) {
            return value.doubleValue();
        } else if (value.isBoolean()) {
            return value.booleanValue();
        } else if (key.equals(MIRRORS) && value.isArray() && value.valueStream().allMatch(JsonNode::isTextual)) {
            return value.valueStream().map(JsonNode::textValue).collect(Collectors.joining(","));
        }
        throw HttpError.badRequest("Validation failed\n\n" + key + " cannot be " + value + "\n");
    }

    private static Map<String, @Nullable Object> document(InVhost one, int nodes) {
        Map<String, @Nullable Object> document = document(one.vhost.name(), one.policy);
        Stream.of(
                        MissingReplicas.of(one.policy, nodes),
                        AtMostOnceWarning.of(one.vhost, one.policy),
                        SpreadWarning.of(one.vhost, one.policy))
                .flatMap(Optional::stream)
                .reduce((earlier, later) -> earlier + ". Also, " + later)
                .ifPresent(warning -> document.put("warning", warning));
        return Documents.conflicts(Documents.ignored(document, IgnoredSettings.of(one.policy)), one.conflicts);
    }
}
