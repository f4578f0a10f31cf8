package io.jumpmq.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.net.URLEncoder;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Reads back, as a client would, what a {@link ReleaseWorkload} has stored. */
public final class WorkloadContents {
    private static final int LONGEST_SHOWN_BODY = 64;

    /** The headers that are added at each delivery, and so are not part of the stored message. */
    private static final Set<String> DELIVERY_HEADERS = Set.of("x-delivery-count", "x-acquired-count");

    private static final List<String> IDENTIFYING_FIELDS =
            List.of("vhost", "name", "user", "source", "destination", "routing_key");

    private WorkloadContents() {}

    /**
     * The definitions, each ring with its buckets and the destinations of some keys, and the queues' leaders in a
     * cluster.
     */
    public static ObjectNode catalog(NodeEndpoint node, boolean clustered) throws Exception {
        ObjectNode catalog = (ObjectNode) node.get("definitions");
        catalog.retain("users", "vhosts", "permissions", "policies", "parameters", "queues", "exchanges", "bindings");
        catalog.forEach(section -> sort((ArrayNode) section));
        catalog.set("operator-policies", node.get("operator-policies"));
        for (String name : ReleaseWorkload.RINGS) {
            String path = "rings/shop/" + name;
            ObjectNode ring = ((ObjectNode) node.get(path)).retain("digest", "epoch");
            ring.set("export", node.get(path + "/export"));
            for (int i = 0; i < 5; i++) {
                ring.set("key-" + i, node.get(path + "/locate?key=key-" + i).path("destination"));
            }
            catalog.set(name, ring);
        }
        if (clustered) {
            ObjectNode homes = catalog.putObject("homes");
            for (String queue : queueNames(catalog)) {
                homes.set(
                        queue,
                        node.get("queues/shop/" + URLEncoder.encode(queue, UTF_8))
                                .path("node"));
            }
        }
        return catalog;
    }

    private static List<String> queueNames(JsonNode definitions) {
        return definitions
                .path("queues")
                .valueStream()
                .filter(queue -> queue.path("vhost").asText().equals(ReleaseWorkload.VHOST))
                .map(queue -> queue.path("name").asText())
                .toList();
    }

    /** Sorts a section of the exported definitions, which have no defined order. */
    private static void sort(ArrayNode section) {
        List<JsonNode> sorted = section.valueStream()
                .sorted(Comparator.comparing(entry ->
                        IDENTIFYING_FIELDS.stream().map(entry::path).toList().toString()))
                .toList();
        section.removeAll().addAll(sorted);
    }

    /** Empties every queue, and returns one line for each message, in delivery order. */
    public static ObjectNode takeMessages(NodeEndpoint node) throws Exception {
        ObjectNode queues = NodeEndpoint.JSON.createObjectNode();
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            for (String name : queueNames(node.get("definitions"))) {
                ArrayNode messages = queues.putArray(name);
                for (GetResponse got = channel.basicGet(name, true); got != null; got = channel.basicGet(name, true)) {
                    messages.add(line(got));
                }
            }
        }
        return queues;
    }

    private static String line(GetResponse message) throws Exception {
        AMQP.BasicProperties properties = message.getProps();
        byte[] body = message.getBody();
        return String.join(
                " | ",
                body.length <= LONGEST_SHOWN_BODY
                        ? new String(body, UTF_8)
                        : HexFormat.of()
                                .formatHex(MessageDigest.getInstance("SHA-256").digest(body)),
                message.getEnvelope().getExchange(),
                message.getEnvelope().getRoutingKey(),
                message.getEnvelope().isRedeliver() ? "redelivered" : "new",
                text(Arrays.asList(
                        properties.getContentType(),
                        properties.getContentEncoding(),
                        properties.getDeliveryMode(),
                        properties.getPriority(),
                        properties.getCorrelationId(),
                        properties.getReplyTo(),
                        properties.getExpiration(),
                        properties.getMessageId(),
                        properties.getTimestamp(),
                        properties.getType(),
                        properties.getUserId(),
                        properties.getAppId())),
                text(properties.getHeaders()));
    }

    /** Formats a value so that the text depends neither on the time zone nor on the order of hash maps. */
    private static String text(Object value) {
        if (value instanceof Map<?, ?> table) {
            Map<String, String> sorted = new TreeMap<>();
            table.forEach((name, field) -> sorted.put(name.toString(), text(field)));
            sorted.keySet().removeAll(DELIVERY_HEADERS);
            return sorted.toString();
        } else if (value instanceof List<?> list) {
            return list.stream().map(WorkloadContents::text).toList().toString();
        } else if (value instanceof Date time) {
            return time.toInstant().toString();
        }
        return value == null ? "-" : value.toString();
    }
}
