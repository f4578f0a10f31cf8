package io.jumpmq.management.api.nodes;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeConditions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The node routes that RabbitMQ's API lacks: alarms with their values and limits, a node's settings, and its last log
 * lines.
 */
public final class NodeResources {
    /** The name of a node's part of the list of alarms. */
    public static final String ALARMS = "/alarms";

    private final Node node;
    private final NodeConditions conditions;
    private final ScatterGather gathering;
    private final Control control;

    public NodeResources(Node node, ScatterGather gathering, Control control, NodeConditions conditions) {
        this.node = node;
        this.conditions = conditions;
        this.gathering = gathering;
        this.control = control;
    }

    public void addTo(Routes routes) {
        // Every user may read the alarms, since they explain why publishers are blocked.
        routes.get("/alarms", gathering.list(ALARMS, call -> Answer.of(alarms()), "node", "resource"))
                .get("/nodes/{name}/settings", ofNode("/nodes/{name}/settings", this::settings))
                .get("/nodes/{name}/log", ofNode("/nodes/{name}/log", () -> Map.of("lines", control.recentLog())));
    }

    /** A route for administrators that returns a document of the node named in the path. */
    private Function<Call, Answer> ofNode(String path, Supplier<Object> document) {
        return gathering.named(path, call -> {
            call.requireAdministrator();
            return Answer.of(document.get());
        });
    }

    private List<Map<String, Object>> alarms() {
        List<Map<String, Object>> all = new ArrayList<>();
        for (Congestion alarm : node.broker().backpressure().alarms()) {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("node", node.name());
            map.put("resource", resource(alarm));
            map.put("value", value(node, alarm));
            map.put("limit", limit(node, alarm));
            map.put("milliseconds", conditions.alarmMillis(alarm));
            all.add(map);
        }
        return all;
    }

    /** RabbitMQ's name for an alarm's resource. */
    public static String resource(Congestion alarm) {
        return alarm == Congestion.MEMORY ? "memory" : "disk";
    }

    /** The value that an alarm watches, in bytes: the memory in use, or the free disk space. */
    public static long value(Node node, Congestion alarm) {
        return alarm == Congestion.MEMORY ? node.memory().heldBytes() : node.diskFree();
    }

    /** The alarm's threshold, in bytes. */
    public static long limit(Node node, Congestion alarm) {
        return alarm == Congestion.MEMORY
                ? node.memory().limitBytes()
                : node.broker().store().diskLimitBytes();
    }

    private List<Map<String, Object>> settings() {
        Set<String> chosen = control.chosen();
        List<Map<String, Object>> all = new ArrayList<>();
        control.settings().forEach((key, value) -> {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("key", key);
            map.put("value", value);
            map.put("is_set", chosen.contains(key));
            all.add(map);
        });
        return all;
    }
}
