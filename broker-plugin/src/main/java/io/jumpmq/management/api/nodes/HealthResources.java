package io.jumpmq.management.api.nodes;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.security.Permission;
import io.jumpmq.session.ConnectionLimit;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The health checks: 200 if the check passes, otherwise 503 with the reason. They neither block nor wait behind other
 * requests, except for the aliveness test, which publishes a message.
 */
public final class HealthResources {
    private static final String ALIVENESS = "aliveness-test";

    private final Node node;
    private final OperatorChannel channel;

    public HealthResources(Node node, OperatorChannel channel) {
        this.node = node;
        this.channel = channel;
    }

    public void addTo(Routes routes) {
        routes.check("/health/checks/alarms", call -> alarms(ofAllNodes()))
                .check("/health/checks/local-alarms", call -> alarms(ofThisNode()))
                .check("/health/checks/virtual-hosts", call -> Answer.of(ok()))
                .check("/health/checks/certificate-expiration/{within}/{unit}", this::certificates)
                .check(
                        "/health/checks/node-is-mirror-sync-critical",
                        call -> node.cluster().members().size() == 1 ? singleNode() : Answer.of(ok()))
                .check("/health/checks/is-in-service", call -> inService())
                .check("/health/checks/ready-to-serve-clients", call -> inService())
                .check("/health/checks/below-node-connection-limit", call -> belowConnectionLimit())
                .check("/health/checks/reached-target-cluster-size", call -> reachedTargetSize())
                // This check always passes: a node serves these routes only after it has loaded its catalog.
                .check("/health/checks/metadata-store/initialized", call -> Answer.of(ok()))
                .check("/health/checks/metadata-store/initialized/with-data", call -> catalogHasData())
                .check("/health/checks/damaged-messages", this::damagedMessages)
                .check("/health/checks/port-listener/{port}", this::port)
                .check("/health/checks/protocol-listener/{protocol}", this::protocol)
                .check("/healthchecks/node", call -> alarms(ofThisNode()))
                .check("/healthchecks/node/{name}", call -> {
                    if (!call.at("name").equals(node.name())) {
                        throw HttpError.notFound();
                    }
                    return alarms(ofThisNode());
                })
                .get("/aliveness-test/{vhost}", this::aliveness);
    }

    public static Map<String, Object> ok() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("status", "ok");
        return map;
    }

    public static Map<String, Object> failed(String reason) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("status", "failed");
        map.put("reason", reason);
        return map;
    }

    private Answer inService() {
        String whyNot = node.whyNotServing();
        return whyNot.isEmpty() ? Answer.of(ok()) : Answer.unhealthy(failed(whyNot));
    }

    private Answer belowConnectionLimit() {
        ConnectionLimit limit = node.connections().limit();
        return limit.isReached() ? Answer.unhealthy(failed(limit.describe())) : Answer.of(ok());
    }

    private Answer reachedTargetSize() {
        int members = node.cluster().members().size();
        int target = node.settings().targetClusterSize();
        return members >= target
                ? Answer.of(ok())
                : Answer.unhealthy(failed("the cluster has " + members + " of " + target + " nodes"));
    }

    private Answer catalogHasData() {
        return node.broker().catalog().vhosts().isEmpty()
                ? Answer.unhealthy(failed("the catalog has no virtual host"))
                : Answer.of(ok());
    }

    public static Answer singleNode() {
        Map<String, Object> map = ok();
        map.put("reason", "single node cluster");
        return Answer.of(map);
    }

    private List<Map<String, String>> ofThisNode() {
        return describe(node.name(), node.broker().backpressure().alarms());
    }

    /** The alarms of all nodes, as last reported to this node, so that a health check need not wait for other nodes. */
    private List<Map<String, String>> ofAllNodes() {
        List<Map<String, String>> all = new ArrayList<>(ofThisNode());
        Map<NodeId, Load> others = node.broker().clusterLoad().others();
        for (MemberState member : node.cluster().members()) {
            Load load = others.getOrDefault(member.member().id(), Load.NONE);
            all.addAll(describe(member.member().name(), load.alarms()));
        }
        return all;
    }

    private static List<Map<String, String>> describe(String name, Set<Congestion> alarms) {
        return alarms.stream()
                .map(alarm -> Map.of("node", name, "resource", NodeResources.resource(alarm)))
                .toList();
    }

    private static Answer alarms(List<Map<String, String>> alarms) {
        if (alarms.isEmpty()) {
            return Answer.of(ok());
        }
        Map<String, Object> map = failed("There are alarms in effect in the cluster");
        map.put("alarms", alarms);
        return Answer.unhealthy(map);
    }

    /**
     * Fails if a message on this node's disk is damaged, but lists only the messages that the user may see. RabbitMQ has
     * no such check.
     */
    private Answer damagedMessages(Call call) {
        List<DamagedMessage> damaged = node.broker().store().damaged();
        if (damaged.isEmpty()) {
            return Answer.of(ok());
        }
        Map<Long, QueueRecord> queues = new HashMap<>();
        for (VirtualHost vhost : call.visibleVhosts()) {
            for (QueueRecord queue : vhost.queues()) {
                ReplicaHealth.replicas(queue).replicas().forEach(replica -> queues.put(replica.storeId(), queue));
            }
        }
        Map<String, Object> map =
                failed("Damaged messages cannot be read or delivered; they stay on disk until their queue is"
                        + " purged or deleted");
        List<Map<String, Object>> listed = damaged.stream()
                .filter(message -> call.isMonitor() || queues.containsKey(message.queue()))
                .map(message -> describe(message, queues.get(message.queue())))
                .toList();
        map.put("count", call.isMonitor() ? node.broker().store().figures().damagedMessages() : listed.size());
        map.put("messages", listed);
        return Answer.unhealthy(map);
    }

    private static Map<String, Object> describe(DamagedMessage message, @Nullable QueueRecord queue) {
        Map<String, Object> map = new LinkedHashMap<>();
        if (queue != null) {
            map.put("vhost", queue.vhost());
            map.put("queue", queue.name());
        }
        map.put("queue_id", message.queue());
        map.put("position", message.position());
        map.put("file", message.file());
        map.put("offset", message.offset());
        return map;
    }

    private Answer certificates(Call call) {
        List<Map<String, @Nullable Object>> expiring = new CertificateExpiration(
                        node.name(), call.at("within"), call.at("unit"), Instant.now())
                .among(Stream.concat(node.listeners().get().stream(), clusterListener())
                        .toList());
        if (expiring.isEmpty()) {
            return Answer.of(ok());
        }
        Map<String, Object> map = failed("Certificates expiring");
        map.put("expired", expiring);
        return Answer.unhealthy(map);
    }

    /** The listener for other nodes, if it has certificates. */
    private Stream<Node.Listener> clusterListener() {
        List<Node.Certificates> files = node.linkCertificates().get();
        return node.cluster().members().stream()
                .map(MemberState::member)
                .filter(member ->
                        !files.isEmpty() && member.id().equals(node.cluster().self()))
                .map(self -> new Node.Listener(
                        "clustering", self.host(), self.port(), files.get(0), files.size() > 1 ? files.get(1) : null));
    }

    private Answer port(Call call) {
        int port;
        try {
            port = Integer.parseInt(call.at("port"));
        } catch (NumberFormatException e) {
            throw HttpError.badRequest("the port must be a number, not '" + call.at("port") + "'");
        }
        if (node.listeners().get().stream().anyMatch(listener -> listener.port() == port)) {
            Map<String, Object> map = ok();
            map.put("port", port);
            return Answer.of(map);
        }
        Map<String, Object> map = failed("No active listener");
        map.put("missing", port);
        map.put(
                "ports",
                node.listeners().get().stream().map(Node.Listener::port).toList());
        return Answer.unhealthy(map);
    }

    /** Checks each protocol of a comma-separated list. */
    private Answer protocol(Call call) {
        List<String> wanted = List.of(call.at("protocol").split(",", -1));
        List<String> active = node.listeners().get().stream()
                .map(Node.Listener::protocol)
                .distinct()
                .toList();
        List<String> missing = wanted.stream()
                .filter(name -> !active.contains(listenerProtocol(name)))
                .toList();
        if (missing.isEmpty()) {
            Map<String, Object> map = ok();
            map.put(
                    "protocol",
                    wanted.stream().map(HealthResources::listenerProtocol).collect(Collectors.joining(",")));
            map.put("protocols", active);
            return Answer.of(map);
        }
        Map<String, Object> map = failed("No active listener");
        map.put("missing", String.join(",", missing));
        map.put("protocols", active);
        return Answer.unhealthy(map);
    }

    private static String listenerProtocol(String alias) {
        String name = alias.toLowerCase(Locale.ROOT);
        return switch (name.replaceAll("[-._]", "")) {
            case "amqp091", "amqp10" -> "amqp";
            case "amqps", "amqp091s" -> "amqp/ssl";
            case "http1", "http11", "httpapi", "management", "managementui", "ui" -> "http";
            default -> name;
        };
    }

    /**
     * Declares a queue, publishes to it and fetches from it, as RabbitMQ's aliveness test does. The queue is not
     * deleted.
     */
    private Answer aliveness(Call call) {
        VirtualHost vhost = call.vhost();
        call.require(vhost, Permission.Operation.CONFIGURE, "queue", ALIVENESS);
        call.require(vhost, Permission.Operation.READ, "queue", ALIVENESS);
        call.require(vhost, Permission.Operation.WRITE, "exchange", "amq.default");
        call.carryOut(new Command.DeclareQueue(
                vhost.name(), ALIVENESS, false, false, false, FieldTable.EMPTY, call.operator()));
        ExchangeRecord exchange = vhost.requireExchange(VirtualHost.DEFAULT_EXCHANGE);
        QueueRecord queue = vhost.requireQueue(ALIVENESS);
        Message message = node.format()
                .message(
                        "",
                        ALIVENESS.getBytes(StandardCharsets.UTF_8),
                        MessageProperties.NONE,
                        "test_message".getBytes(StandardCharsets.UTF_8));
        String user = call.user().name();
        Call.await(channel.probe(vhost, exchange, message, user));
        List<OperatorChannel.Got> got = Call.await(channel.get(vhost, queue, 1, Settlement.ACK, user));
        return got.isEmpty() ? Answer.unhealthy(failed("the test message was not received")) : Answer.of(ok());
    }
}
