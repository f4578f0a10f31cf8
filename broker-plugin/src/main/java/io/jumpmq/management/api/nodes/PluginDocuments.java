package io.jumpmq.management.api.nodes;

import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lists a node's plugins. The list includes the RabbitMQ plugins that JumpMQ has built in, because tools look for them
 * by name.
 */
final class PluginDocuments {
    private PluginDocuments() {}

    /** One document for each plugin: first the built-in ones, then the loaded ones in their order. */
    static List<Map<String, Object>> all(Node node) {
        List<Map<String, Object>> all = new ArrayList<>();
        all.add(builtIn(node, "rabbitmq_consistent_hash_exchange", List.of("x-consistent-hash")));
        all.add(builtIn(node, "rabbitmq_delayed_message_exchange", List.of("x-delayed-message")));
        all.add(builtIn(node, "rabbitmq_management", List.of()));
        all.add(builtIn(node, "rabbitmq_prometheus", List.of()));
        all.add(builtIn(node, "rabbitmq_shovel", List.of()));
        all.add(builtIn(node, "rabbitmq_shovel_management", List.of()));
        for (Node.Plugin plugin : node.plugins()) {
            Map<String, Object> map = document(plugin.name(), plugin.version(), plugin.exchangeTypes());
            map.put("file", plugin.file().toString());
            map.put("routing_failures", plugin.routingFailures().getAsLong());
            all.add(map);
        }
        return all;
    }

    private static Map<String, Object> builtIn(Node node, String name, List<String> types) {
        return document(name, node.version(), types);
    }

    private static Map<String, Object> document(String name, String version, List<String> types) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", name);
        map.put("version", version);
        map.put("exchange_types", types);
        return map;
    }
}
