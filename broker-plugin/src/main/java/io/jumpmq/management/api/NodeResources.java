package io.jumpmq.management.api;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** What RabbitMQ's API has no paths for: alarms with their numbers, a node's settings, the end of its log. */
public final class NodeResources {
    private final Node node;
    private final ScatterGather gathering;
    private final Control control;

    NodeResources(Node node, ScatterGather gathering, Control control) {
        this.node = node;
        this.gathering = gathering;
        this.control = control;
    }

    void addTo(Routes routes) {
        // For every user: who publishes wants to know why it waits.
        routes.get("/alarms", gathering.list("/alarms", call -> Answer.of(alarms()), "node", "resource"))
                .get("/nodes/{name}/settings", ofNode("/nodes/{name}/settings", this::settings))
                .get("/nodes/{name}/log", ofNode("/nodes/{name}/log", () -> Map.of("lines", control.recentLog())));
    }

    /** What administrators may know of the node that the path names. */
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
            all.add(map);
        }
        return all;
    }

    /** As RabbitMQ names it. */
    public static String resource(Congestion alarm) {
        return alarm == Congestion.MEMORY ? "memory" : "disk";
    }

    /** What an alarm looks at, in bytes: how much is taken of the memory, or free on the disk. */
    public static long value(Node node, Congestion alarm) {
        return alarm == Congestion.MEMORY ? node.memory().heldBytes() : node.diskFree();
    }

    /** Where it begins, in bytes. */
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
