package io.jumpmq.app;

import io.jumpmq.app.startup.ProductVersion;
import io.jumpmq.management.node.Node;
import io.jumpmq.value.FieldTable;
import java.util.LinkedHashMap;
import java.util.Map;

/** The server properties that clients receive in the handshake. */
final class ServerProperties {
    private final Node node;
    private volatile FieldTable cached = FieldTable.EMPTY;

    ServerProperties(Node node) {
        this.node = node;
    }

    /** The current properties. All connections share one table, which is rebuilt when the cluster name changes. */
    FieldTable current() {
        FieldTable known = cached;
        if (!node.clusterName().equals(known.text("cluster_name"))) {
            known = build(node);
            cached = known;
        }
        return known;
    }

    private static FieldTable build(Node node) {
        Map<String, Object> capabilities = new LinkedHashMap<>();
        for (String capability : new String[] {
            "publisher_confirms",
            "exchange_exchange_bindings",
            "basic.nack",
            "consumer_cancel_notify",
            "connection.blocked",
            "consumer_priorities",
            "authentication_failure_close",
            "per_consumer_qos",
            "direct_reply_to"
        }) {
            capabilities.put(capability, true);
        }
        Map<String, Object> properties = new LinkedHashMap<>();
        properties.put("capabilities", FieldTable.of(capabilities));
        properties.put("cluster_name", node.clusterName());
        properties.put("node", node.name()); // RabbitMQ's AMQP 1.0 client requires this property.
        properties.put("product", "JumpMQ");
        properties.put("version", node.settings().rabbitMqVersion());
        properties.put("product_version", ProductVersion.get());
        properties.put("platform", "Java " + System.getProperty("java.version"));
        properties.put("copyright", "The JumpMQ authors");
        properties.put("information", "Licensed under the Apache License 2.0");
        return FieldTable.of(properties);
    }
}
