package io.jumpmq.management.api.nodes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.common.ClusterTotals;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.parameters.GlobalParameterResources;
import io.jumpmq.management.api.rings.RingDigest;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.StuckQueue;
import io.jumpmq.management.stats.NodeStats;
import io.jumpmq.management.stats.ProcessStats;
import io.jumpmq.management.stats.SampleRanges;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.User;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** {@code /overview}, {@code /nodes}, and small routes such as {@code /whoami}. */
public final class OverviewResources {
    private static final String PRODUCT = "JumpMQ";
    private static final int MAX_STUCK_QUEUES = 5;

    private final Node node;
    private final RingDigest rings = new RingDigest();
    private final ScatterGather gathering;
    private final Statistics statistics;
    private final Control control;

    public OverviewResources(Node node, ScatterGather gathering, Statistics statistics, Control control) {
        this.control = control;
        this.node = node;
        this.gathering = gathering;
        this.statistics = statistics;
    }

    public void addTo(Routes routes) {
        routes.get(
                        "/overview",
                        gathering.withRouters().all("/overview", this::overview, Listing::ofPart, this::together))
                .get("/nodes", gathering.all("/nodes", this::nodes, Listing::ofPart, this::withTheAbsent))
                .get("/nodes/{name}", ofNode("/nodes/{name}", this::node))
                .get(
                        "/nodes/{name}/memory",
                        ofNode("/nodes/{name}/memory", call -> new MemoryDocuments(node).inBytes()))
                .get(
                        "/nodes/{name}/memory/relative",
                        ofNode("/nodes/{name}/memory/relative", call -> new MemoryDocuments(node).inPercent()))
                .get(
                        "/version",
                        call -> Answer.of(TextNode.valueOf(node.settings().rabbitMqVersion())))
                .get("/nodes/{name}/plugins", ofNode("/nodes/{name}/plugins", call -> PluginDocuments.all(node)))
                .get("/whoami", call -> whoami(call, node))
                .get("/cluster-name", call -> Answer.of(Map.of("name", node.clusterName())))
                .put("/cluster-name", Call::requireAdministrator, call -> {
                    call.carryOut(GlobalParameterResources.command(
                            Node.CLUSTER_NAME, TextNode.valueOf(call.json().requiredText("name"))));
                    return Answer.done();
                })
                .get("/extensions", call -> Answer.of(List.of(Map.of("javascript", "main.js"))))
                .get("/deprecated-features", call -> Answer.of(List.of()))
                .get("/deprecated-features/used", call -> Answer.of(List.of()))
                .get("/auth", call -> Answer.of(Map.of("oauth_enabled", false, "enable_uaa", false)))
                .get("/auth/attempts/{name}", ofNode("/auth/attempts/{name}", call -> loginAttempts()));
    }

    /** It also names the release, so that the command line can check it without waiting for the other nodes. */
    static Answer whoami(Call call, Node node) {
        return Answer.of(Map.of(
                "name",
                call.user().name(),
                "tags",
                new TreeSet<>(call.user().tags()),
                "is_internal_user",
                call.user() instanceof User,
                "product_name",
                PRODUCT,
                "product_version",
                node.version()));
    }

    /** A route for monitoring users that returns a document of the node named in the path. */
    private Function<Call, Answer> ofNode(String path, Function<Call, Object> document) {
        return gathering.named(path, call -> {
            call.requireMonitor();
            return Answer.of(document.apply(call));
        });
    }

    private Answer nodes(Call call) {
        call.requireMonitor();
        return Listing.of(call, List.of(node), Node::name, unused -> node(call));
    }

    /** Lists all cluster nodes. As in RabbitMQ, those that do not respond appear without statistics. */
    private Answer withTheAbsent(Call call, List<ScatterGather.Part> parts) {
        return Listing.merged(
                call,
                parts.stream()
                        .map(part -> part.document() == null ? new ScatterGather.Part(part.from(), absent(part)) : part)
                        .toList(),
                List.of("name"));
    }

    private List<Map<String, @Nullable Object>> absent(ScatterGather.Part part) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", part.from().member().name());
        map.put("type", "disc");
        map.put("running", false);
        map.put("cluster", ClusterDocuments.member(part.from()));
        return List.of(map);
    }

    /** This node's overview, with the statistics of all nodes added up. */
    private Answer together(Call call, List<ScatterGather.Part> parts) {
        Map<String, @Nullable Object> whole = new LinkedHashMap<>();
        for (ScatterGather.Part part : parts) {
            if (part.from().member().id().equals(node.cluster().self())) {
                whole.putAll(Listing.map(part.document()));
            }
        }
        for (ScatterGather.Part part : parts) {
            if (part.document() != null
                    && !part.from().member().id().equals(node.cluster().self())) {
                Map<String, @Nullable Object> other = Listing.map(part.document());
                for (String counted :
                        List.of("message_stats", "churn_rates", "queue_totals", "object_totals", "message_drops")) {
                    whole.compute(counted, (unused, sum) -> ClusterTotals.of(sum, other.get(counted)));
                }
                boolean isNode = node.broker()
                                .catalog()
                                .cluster()
                                .member(part.from().member().id())
                        != null;
                for (String list : List.of("listeners", "contexts", "stuck_queues")) {
                    if (whole.get(list) != null && isNode) {
                        List<Object> all = new ArrayList<>(Listing.maps(whole.get(list)));
                        all.addAll(Listing.maps(other.get(list)));
                        whole.put(list, all);
                    }
                }
            }
        }
        Map<String, @Nullable Object> objects = new LinkedHashMap<>(Listing.map(whole.get("object_totals")));
        objects.putAll(inCatalog(call)); // Every node has the same catalog objects, so do not sum them.
        whole.put("object_totals", objects);
        whole.put(
                "unanswered_nodes",
                parts.stream()
                        .filter(part -> part.document() == null)
                        .map(part -> part.from().member().name())
                        .toList());
        return Listing.of(call, whole);
    }

    /** This node's tags. They are read from the settings, because the catalog records node tags only in a cluster. */
    private Map<String, String> nodeTags() {
        String prefix = "node_tags.";
        Map<String, String> tags = new TreeMap<>();
        control.settings().forEach((key, value) -> {
            if (key.startsWith(prefix) && !value.isEmpty()) {
                tags.put(key.substring(prefix.length()), value);
            }
        });
        return tags;
    }

    private Answer overview(Call call) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("management_version", node.settings().rabbitMqVersion());
        map.put("rates_mode", "basic");
        map.put(
                "sample_retention_policies",
                Map.of("global", List.of(3600), "basic", List.of(), "detailed", List.of()));
        map.put("exchange_types", exchangeTypes());
        map.put("product_name", PRODUCT);
        map.put("product_version", node.version());
        addVersions(map);
        map.put("cluster_name", node.clusterName());
        map.put("cluster_tags", clusterTags());
        map.put("node_tags", nodeTags());
        String queueType = node.settings().defaultQueueType();
        map.put("default_queue_type", queueType.isEmpty() ? "classic" : queueType);
        map.put("is_op_policy_updating_enabled", true);
        map.put("disable_stats", false);
        map.put("enable_queue_totals", true);
        addTraffic(map, call);
        map.put("object_totals", objects(call));
        map.put("statistics_db_event_queue", 0);
        map.put("node", node.name());
        map.put("unanswered_nodes", List.of());
        map.put("stuck_queues", stuckQueues(call));
        if (coversNode(call)) {
            map.put("message_drops", drops());
        }
        if (call.isMonitor()) {
            map.put("listeners", listeners());
            map.put("contexts", contexts());
        }
        return Listing.of(call, map);
    }

    /** Whether the overview is that of the whole node, which only a monitoring user may see. */
    private static boolean coversNode(Call call) {
        return call.isMonitor() && call.query("vhost") == null;
    }

    /** The virtual hosts that the user may see, or only the one of them that the query names. */
    private static List<VirtualHost> covered(Call call) {
        String only = call.query("vhost");
        return call.visibleVhosts().stream()
                .filter(vhost -> only == null || only.equals(vhost.name()))
                .toList();
    }

    /** Adds the statistics. Churn and disk activity are counted only for the whole node. */
    private void addTraffic(Map<String, @Nullable Object> map, Call call) {
        if (coversNode(call)) {
            map.put("message_stats", statistics.describeNode(call));
            map.put("churn_rates", statistics.describeChurn());
            map.put("queue_totals", statistics.describeDepths(call));
        } else {
            List<VirtualHost> vhosts = covered(call);
            SampleRanges ranges = SampleRanges.of(call);
            map.put("message_stats", statistics.describeMessagesIn(vhosts, ranges));
            map.put("queue_totals", statistics.describeDepthsIn(vhosts, ranges));
        }
    }

    private void addVersions(Map<String, @Nullable Object> map) {
        map.put("rabbitmq_version", node.settings().rabbitMqVersion());
        map.put("erlang_version", "none");
        map.put("erlang_full_version", "none: Java " + System.getProperty("java.version"));
    }

    private Object clusterTags() {
        JsonNode tags = Json.node(node.broker().catalog().globalParameters().getOrDefault("cluster_tags", "{}"));
        return tags.isObject() ? tags : Map.of(); // RabbitMQ exports an empty list if there are none.
    }

    private Map<String, Long> drops() {
        Map<String, Long> totals = new LinkedHashMap<>();
        for (DropReason reason : DropReason.values()) {
            totals.put(reason.label(), node.broker().counters().drops().total(reason));
        }
        return totals;
    }

    private List<Map<String, String>> stuckQueues(Call call) {
        return StuckQueue.in(node, covered(call))
                .limit(MAX_STUCK_QUEUES)
                .map(stuck -> Map.of(
                        "vhost", stuck.queue().vhost(), "name", stuck.queue().name()))
                .toList();
    }

    /** Counts the objects that the user may see. */
    private Map<String, Object> objects(Call call) {
        int connections = 0;
        int channels = 0;
        int consumers = 0;
        Set<String> vhosts = covered(call).stream().map(VirtualHost::name).collect(Collectors.toSet());
        for (var connection : statistics.connections()) {
            if (vhosts.contains(connection.vhost())) {
                connections++;
                channels += connection.channels().size();
                for (var channel : connection.channels()) {
                    consumers += channel.consumers().size();
                }
            }
        }
        Map<String, Object> totals = new LinkedHashMap<>();
        totals.put("channels", channels);
        totals.put("connections", connections);
        totals.put("consumers", consumers);
        totals.putAll(inCatalog(call));
        return totals;
    }

    private static Map<String, Object> inCatalog(Call call) {
        int exchanges = 0;
        int queues = 0;
        for (VirtualHost vhost : covered(call)) {
            exchanges += vhost.exchanges().size();
            queues += vhost.ordinaryQueueCount();
        }
        Map<String, Object> totals = new LinkedHashMap<>();
        totals.put("exchanges", exchanges);
        totals.put("queues", queues);
        return totals;
    }

    private List<Map<String, Object>> exchangeTypes() {
        List<Map<String, Object>> types = new ArrayList<>();
        for (ExchangeType known : node.broker().catalog().exchangeTypes()) {
            Map<String, Object> type = new LinkedHashMap<>();
            type.put("name", known.name());
            type.put("description", known.description());
            type.put("enabled", true);
            types.add(type);
        }
        return types;
    }

    private List<Map<String, Object>> listeners() {
        return node.listeners().get().stream()
                .map(listener -> {
                    Map<String, Object> map = new LinkedHashMap<>();
                    map.put("node", node.name());
                    map.put("protocol", listener.protocol());
                    map.put("ip_address", listener.host());
                    map.put("port", listener.port());
                    map.put("tls", listener.isTls());
                    map.put("socket_opts", Map.of("backlog", 1024, "nodelay", true, "ssl", listener.isTls()));
                    return map;
                })
                .toList();
    }

    private List<Map<String, Object>> contexts() {
        return node.listeners().get().stream()
                .filter(listener -> listener.protocol().startsWith("http"))
                .map(listener -> {
                    Map<String, Object> map = new LinkedHashMap<>();
                    map.put("node", node.name());
                    map.put(
                            "description",
                            listener.protocol().endsWith("/prometheus") ? "JumpMQ Prometheus" : "JumpMQ Management");
                    map.put("path", "/");
                    map.put("ip", listener.host());
                    map.put("port", Integer.toString(listener.port()));
                    if (listener.isTls()) {
                        map.put("ssl", "true");
                        map.put("ssl_opts", tlsFiles(listener));
                    }
                    return map;
                })
                .toList();
    }

    private static Map<String, Object> tlsFiles(Node.Listener listener) {
        Map<String, Object> map = new LinkedHashMap<>();
        if (listener.certificates() != null) {
            map.put("certfile", listener.certificates().file().toString());
        }
        if (listener.authorities() != null) {
            map.put("cacertfile", listener.authorities().file().toString());
        }
        return map;
    }

    private Map<String, @Nullable Object> node(Call call) {
        long maxFiles = ProcessStats.now().maxFiles();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", node.name());
        map.put("type", node.dataDirectory() == null ? "ram" : "disc");
        map.put("running", true);
        addVersions(map);
        map.put("being_drained", node.availability().isDrained());
        map.put("os_pid", Long.toString(ProcessHandle.current().pid()));
        map.put("uptime", node.uptimeMillis());
        map.put("processors", Runtime.getRuntime().availableProcessors());
        map.put("run_queue", 0);
        map.put("rates_mode", "basic");
        map.put("partitions", ClusterDocuments.unreachable(node.cluster()));
        map.put("cluster", ClusterDocuments.self(node.cluster()));
        map.put("rings", rings.of(node.broker().catalog()));
        statistics.describeFigures(map, call);
        map.put("mem_calculation_strategy", MemoryDocuments.STRATEGY);
        map.put("mem_limit", node.memory().limitBytes());
        map.put("mem_alarm", node.memory().isSpent());
        map.put("disk_free_limit", node.broker().store().diskLimitBytes());
        map.put("disk_free_alarm", node.broker().backpressure().alarms().contains(Congestion.DISK));
        map.put("fd_total", maxFiles);
        map.put("sockets_total", maxFiles);
        map.put("proc_total", 1 << 20);
        map.putAll(statistics.describeChurn());
        if (node.dataDirectory() != null) {
            map.put("store", NodeStats.store(node.broker().store().figures()));
        }
        map.put("exchange_types", exchangeTypes());
        map.put(
                "auth_mechanisms",
                List.of(
                        Map.of("name", "PLAIN", "description", "SASL PLAIN", "enabled", true),
                        Map.of("name", "AMQPLAIN", "description", "PLAIN in a field table", "enabled", true)));
        map.put("applications", applications());
        map.put("contexts", contexts());
        map.put("db_dir", node.dataDirectory() == null ? "" : String.valueOf(node.dataDirectory()));
        map.put("config_files", List.of());
        map.put("log_files", List.of("<stdout>"));
        map.put(
                "enabled_plugins",
                PluginDocuments.all(node).stream()
                        .map(plugin -> plugin.get("name"))
                        .toList());
        map.put("net_ticktime", 60);
        map.put("metrics_gc_queue_length", Map.of());
        map.put("cluster_links", ClusterDocuments.links(node));
        return map;
    }

    private List<Map<String, Object>> applications() {
        List<Map<String, Object>> all = new ArrayList<>();
        all.add(Map.of("name", "jumpmq", "description", "JumpMQ", "version", node.version()));
        for (Node.Plugin plugin : node.plugins()) {
            String description = "Plugin with " + String.join(", ", plugin.exchangeTypes());
            all.add(Map.of("name", plugin.name(), "description", description, "version", plugin.version()));
        }
        return all;
    }

    private List<Map<String, Object>> loginAttempts() {
        NodeCounters events = node.broker().counters().events();
        return List.of(
                attempts(
                        "http",
                        events.of(NodeCounters.Event.HTTP_LOGIN),
                        events.of(NodeCounters.Event.HTTP_LOGIN_REFUSED)),
                attempts(
                        "amqp091",
                        events.of(NodeCounters.Event.AMQP_LOGIN),
                        events.of(NodeCounters.Event.AMQP_LOGIN_REFUSED)));
    }

    private static Map<String, Object> attempts(String protocol, long all, long refused) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("protocol", protocol);
        map.put("auth_attempts", all);
        map.put("auth_attempts_failed", refused);
        map.put("auth_attempts_succeeded", all - refused);
        return map;
    }
}
