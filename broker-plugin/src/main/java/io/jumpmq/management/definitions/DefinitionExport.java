package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.access.AccessResources;
import io.jumpmq.management.api.access.TopicPermissionResources;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.contents.TenantFields;
import io.jumpmq.management.api.exchanges.BindingResources;
import io.jumpmq.management.api.parameters.GlobalParameterResources;
import io.jumpmq.management.api.parameters.PolicyResources;
import io.jumpmq.management.api.parameters.RuntimeParameters;
import io.jumpmq.management.api.rings.AuthorDocuments;
import io.jumpmq.management.api.rings.RingDocuments;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import io.jumpmq.ring.RingState;
import io.jumpmq.security.User;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Exports definitions as a JSON document, including the rings. */
final class DefinitionExport {
    static final String PRODUCT = "JumpMQ";

    private final Node node;

    DefinitionExport(Node node) {
        this.node = node;
    }

    /** The definitions of the whole broker. */
    Map<String, @Nullable Object> all() {
        return Call.await(node.broker().commands().look(catalog -> {
            Map<String, @Nullable Object> all = versions();
            all.put("rabbitmq_definition_format", "cluster");
            List<Map<String, @Nullable Object>> users = new ArrayList<>();
            List<Map<String, @Nullable Object>> permissions = new ArrayList<>();
            List<Map<String, @Nullable Object>> topics = new ArrayList<>();
            for (User user : sorted(catalog.users(), User::name)) {
                users.add(AccessResources.userDocument(user));
                topics.addAll(TopicPermissionResources.documents(user));
                user.permissions()
                        .forEach((vhost, permission) ->
                                permissions.add(Documents.permission(user.name(), vhost, permission)));
            }
            all.put("users", users);
            List<VirtualHost> vhosts = sorted(catalog.vhosts(), VirtualHost::name);
            all.put("vhosts", vhosts.stream().map(DefinitionExport::vhost).toList());
            all.put("permissions", permissions);
            all.put("topic_permissions", topics);
            all.put(
                    "global_parameters",
                    GlobalParameterResources.documents(catalog).stream()
                            .filter(parameter -> !DefinitionsHash.isParameter(String.valueOf(parameter.get("name"))))
                            .toList());
            describe(all, catalog, vhosts);
            return all;
        }));
    }

    /** The definitions of one virtual host. */
    Map<String, @Nullable Object> of(VirtualHost vhost) {
        return Call.await(node.broker().commands().look(catalog -> {
            Map<String, @Nullable Object> all = versions();
            all.put("rabbitmq_definition_format", "single_virtual_host");
            all.put("original_vhost_name", vhost.name());
            all.put("description", vhost.description());
            all.put("metadata", AccessResources.metadata(vhost));
            describe(all, catalog, List.of(vhost));
            return all;
        }));
    }

    private Map<String, @Nullable Object> versions() {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("rabbit_version", node.settings().rabbitMqVersion());
        map.put("rabbitmq_version", node.settings().rabbitMqVersion());
        map.put("product_name", PRODUCT);
        map.put("product_version", node.version());
        return map;
    }

    private static <T> List<T> sorted(Collection<T> all, Function<T, String> name) {
        return all.stream().sorted(Comparator.comparing(name)).toList();
    }

    private static Map<String, @Nullable Object> vhost(VirtualHost vhost) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", vhost.name());
        map.put("description", vhost.description());
        map.put("tags", new TreeSet<>(vhost.tags()));
        map.put("metadata", AccessResources.metadata(vhost));
        return map;
    }

    private static void describe(Map<String, @Nullable Object> all, Catalog catalog, List<VirtualHost> vhosts) {
        List<Map<String, @Nullable Object>> parameters = new ArrayList<>();
        List<Map<String, @Nullable Object>> policies = new ArrayList<>();
        List<Map<String, @Nullable Object>> queues = new ArrayList<>();
        List<Map<String, @Nullable Object>> exchanges = new ArrayList<>();
        List<Map<String, @Nullable Object>> bindings = new ArrayList<>();
        List<Map<String, @Nullable Object>> rings = new ArrayList<>();
        Set<QueueRecord> buffers = catalog.shovels().stream()
                .flatMap(shovel -> shovel.buffers(catalog).stream())
                .collect(Collectors.toSet());
        // A shovel declares its buffer, and an exclusive queue ends with its connection.
        Predicate<QueueRecord> isOmitted = queue -> queue.isExclusive() || buffers.contains(queue);
        for (VirtualHost vhost : vhosts) {
            parameters.addAll(RuntimeParameters.of(vhost));
            vhost.policies().stream()
                    .filter(policy -> !policy.operator())
                    .forEach(policy -> policies.add(PolicyResources.document(vhost.name(), policy)));
            sorted(vhost.queues(), QueueRecord::name).stream()
                    .filter(queue -> !isOmitted.test(queue) && !queue.isHolding())
                    .forEach(queue -> queues.add(queue(queue)));
            for (ExchangeRecord exchange : sorted(vhost.exchanges(), ExchangeRecord::name)) {
                if (!exchange.name().isEmpty() && !exchange.name().startsWith("amq.")) {
                    exchanges.add(EncodedArguments.addTo(Documents.exchange(exchange), exchange.arguments()));
                }
                if (exchange.hasRing()) {
                    // An import removes the bindings of queues that the ring lacks.
                    RingState<RingMember> state = vhost.retirements().withDeferredBindings(vhost, exchange.name());
                    List<Command.Weight> pins = vhost.ringWeights().pins(exchange.name()).stream()
                            .filter(pin -> pin.kind() == DestinationKind.EXCHANGE
                                    || !isOmitted.test(vhost.requireQueue(pin.destination())))
                            .toList();
                    ring(exchange, state, pins, isOmitted)
                            .map(ring -> AuthorDocuments.addTo(ring, vhost, exchange.name(), state))
                            .ifPresent(rings::add);
                }
            }
            Stream.concat(catalog.bindings(vhost).stream(), vhost.retirements().deferredBindings(vhost.name()).stream())
                    .filter(binding -> binding.kind() == DestinationKind.EXCHANGE
                            || !isOmitted.test(vhost.requireQueue(binding.destination())))
                    .forEach(binding -> bindings.add(
                            EncodedArguments.addTo(BindingResources.definition(binding), binding.arguments())));
        }
        all.put("parameters", parameters);
        all.put("policies", policies);
        all.put("queues", queues);
        all.put("exchanges", exchanges);
        all.put("bindings", bindings);
        all.put("rings", rings);
    }

    private static Map<String, @Nullable Object> queue(QueueRecord queue) {
        Map<String, @Nullable Object> map = EncodedArguments.addTo(Documents.queue(queue), queue.declaredArguments());
        if (!queue.earlierArguments().isEmpty()) {
            map.put(
                    "earlier_arguments",
                    queue.earlierArguments().stream().map(Json::of).toList());
        }
        if (!queue.memberWeights().isEmpty()) {
            map.put("member_weights", MemberWeight.valuesOf(queue));
        }
        Map<String, Map<String, Object>> tenants = TenantFields.overridesOf(queue);
        if (!tenants.isEmpty()) {
            map.put("tenant_overrides", tenants);
        }
        return map;
    }

    /**
     * A ring's definition. It is omitted if the ring is empty and has no pins, or has a queue that is not exported, since an import
     * could then not restore the ring.
     */
    private static Optional<Map<String, @Nullable Object>> ring(
            ExchangeRecord exchange,
            RingState<RingMember> state,
            List<Command.Weight> pins,
            Predicate<QueueRecord> isOmitted) {
        for (RingMember member : state.weights().keySet()) {
            if (member.destination() instanceof QueueRecord queue && isOmitted.test(queue)) {
                return Optional.empty();
            }
        }
        if (state.bucketCount() == 0 && pins.isEmpty()) {
            return Optional.empty();
        }
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("vhost", exchange.vhost());
        map.put("exchange", exchange.name());
        map.putAll(RingDocuments.file(state, pins));
        return Optional.of(map);
    }
}
