package io.jumpmq.release;

import static io.jumpmq.release.ConditionWait.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store the state of its per-key features, and reads that state back as clients would, to test upgrades.
 * It covers classic and quorum queues with deduplication ids, paused keys, an unfinished ring wait, and buckets that
 * load balancing has moved.
 */
public final class KeyFeaturesWorkload {
    static final String VHOST = "keyed";

    private static final List<String> TYPES = List.of("classic", "quorum");
    private static final List<String> PAUSED_KEYS = List.of("key-1", "key-2");
    private static final int IDS = 6;
    private static final int KEYS = 24;

    /**
     * The longest allowed deduplication window, so that the ids in the recorded data directories last as long as
     * possible.
     */
    private static final long TEN_YEARS = Duration.ofDays(3_650).toMillis();

    private interface Step {
        void run(KeyFeaturesWorkload workload) throws Exception;
    }

    private final NodeEndpoint node;
    private final Channel channel;
    private final String type;

    private KeyFeaturesWorkload(NodeEndpoint node, Connection connection, String type) throws IOException {
        this.node = node;
        this.type = type;
        this.channel = connection.createChannel();
        channel.confirmSelect();
    }

    /**
     * Stores deduplication ids, paused keys and unfinished ring waits. The classic queues are on the first node, and
     * the last node leads the quorum queues.
     */
    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        nodes.get(0).require("PUT", "vhosts/" + VHOST, "{}");
        for (String user : List.of("app", "guest")) {
            nodes.get(0)
                    .require("PUT", "permissions/" + VHOST + "/" + user, "{'configure':'.*','write':'.*','read':'.*'}");
        }
        forEachType(nodes, workload -> {
            workload.storeIds();
            workload.pauseKeys();
            workload.startWait();
        });
    }

    /**
     * Adds elastic queues whose buckets load balancing has moved. That takes several of the balancer's five-second
     * measurements.
     */
    static void balance(List<NodeEndpoint> nodes) throws Exception {
        forEachType(nodes, KeyFeaturesWorkload::moveBuckets);
    }

    private static void forEachType(List<NodeEndpoint> nodes, Step step) throws Exception {
        for (String type : TYPES) {
            NodeEndpoint node = nodes.get(type.equals("classic") ? 0 : nodes.size() - 1);
            try (Connection connection = node.connect(VHOST)) {
                step.run(new KeyFeaturesWorkload(node, connection, type));
            }
        }
    }

    /** Returns what clients observe. This consumes the messages, resumes the paused keys and ends the ring waits. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        ObjectNode all = NodeEndpoint.JSON.createObjectNode();
        forEachType(List.of(node), workload -> {
            ObjectNode seen = all.putObject(workload.type);
            seen.set("after resending all ids", workload.resendIds());
            seen.set("pauses", workload.endPauses());
            seen.set("wait", workload.endWait());
            seen.set("owners", workload.connectMembers());
        });
        return all;
    }

    /** Publishes messages with deduplication ids, and consumes half of them, so that only their ids remain. */
    private void storeIds() throws Exception {
        declare("ids", Map.of("x-deduplication-window", TEN_YEARS));
        publishIds(IDS, "first");
        for (int i = 0; i < IDS / 2; i++) {
            channel.basicAck(next("ids").getEnvelope().getDeliveryTag(), false);
        }
    }

    private ArrayNode resendIds() throws Exception {
        publishIds(IDS + 1, "again");
        return takeAll("ids");
    }

    private void publishIds(int count, String body) throws Exception {
        for (int i = 0; i < count; i++) {
            AMQP.BasicProperties properties = MessageProperties.MINIMAL_PERSISTENT_BASIC
                    .builder()
                    .messageId("id-" + i)
                    .build();
            channel.basicPublish("", name("ids"), properties, (body + "-" + i).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
    }

    /** Pauses two keys: one by an operator's command, and one by reaching the delivery limit. */
    private void pauseKeys() throws Exception {
        declareElastic("pauses", Map.of("x-delivery-limit", 0, "x-on-delivery-limit", "pause"));
        publish("", name("pauses"), PAUSED_KEYS.get(1), "failed");
        channel.waitForConfirmsOrDie();
        channel.basicReject(next("pauses").getEnvelope().getDeliveryTag(), true);
        node.require("POST", queuePath("pauses") + "/keys/pause", "{'key':'" + PAUSED_KEYS.get(0) + "'}");
        for (int i = 0; i < 8; i++) {
            publish("", name("pauses"), "key-" + i % 4, "later-" + i);
        }
        channel.waitForConfirmsOrDie();
        await("both keys are paused", () -> stuckKeys().size() == PAUSED_KEYS.size());
    }

    private ObjectNode endPauses() throws Exception {
        ObjectNode seen = NodeEndpoint.JSON.createObjectNode();
        seen.set("delivered while paused", takeAll("pauses"));
        seen.putArray("stuck").addAll(stuckKeys());
        for (String key : PAUSED_KEYS) {
            node.require("POST", queuePath("pauses") + "/keys/resume", "{'key':'" + key + "'}");
            seen.set("delivered after resuming " + key, takeAll("pauses"));
        }
        return seen;
    }

    private List<JsonNode> stuckKeys() throws Exception {
        return node.get(queuePath("pauses") + "/keys/stuck")
                .path("keys")
                .valueStream()
                .<JsonNode>map(key -> ((ObjectNode) key).retain("key", "state", "attempts"))
                .sorted(Comparator.comparing(key -> key.path("key").asText()))
                .toList();
    }

    private void startWait() throws Exception {
        String ring = name("ring");
        channel.exchangeDeclare(
                ring, "x-consistent-hash", true, false, Map.of("x-ordered", true, "x-ordered-timeout", 0));
        for (String queue : List.of("losing", "gaining")) {
            declare(queue, Map.of());
            channel.queueBind(name(queue), ring, "1");
            for (int i = 0; i < 8; i++) {
                publish(ring, "key-" + i, "key-" + i, "after binding " + queue);
            }
            channel.waitForConfirmsOrDie();
        }
    }

    private ObjectNode endWait() throws Exception {
        ObjectNode seen = NodeEndpoint.JSON.createObjectNode();
        String ring = "rings/" + VHOST + "/" + name("ring");
        ArrayNode waits = seen.putArray("waits");
        node.get(ring)
                .path("waits")
                .forEach(wait -> waits.add(((ObjectNode) wait).retain("queues", "waits_for", "epoch")));
        seen.set("delivered while waiting", takeAll("gaining"));
        seen.set("losing", takeAll("losing"));
        ArrayNode gained = seen.putArray("gaining");
        await("the gate opens", () -> !gained.addAll(takeAll("gaining")).isEmpty());
        return seen;
    }

    /**
     * Publishes to the keys of one of two members, until load balancing has moved some of those keys to the other
     * member.
     */
    private void moveBuckets() throws Exception {
        declareElastic("balance", Map.of("x-balance", "load", "x-member-grace", TEN_YEARS, "x-member-ttl", TEN_YEARS));
        ObjectNode before = connectMembers();
        List<String> busyKeys = new ArrayList<>();
        before.properties().stream()
                .filter(owner -> owner.getValue().asText().equals("a"))
                .forEach(owner -> busyKeys.add(owner.getKey()));
        await("buckets move", () -> {
            for (String key : busyKeys) {
                publish("", name("balance"), key, "load");
            }
            channel.waitForConfirmsOrDie();
            return !owners().equals(before);
        });
        await("the members have no backlog", () -> channel.messageCount(name("balance")) == 0);
    }

    private ObjectNode connectMembers() throws Exception {
        for (String member : List.of("a", "b")) {
            channel.basicConsume(name("balance"), true, Map.of("x-member-id", member), (tag, got) -> {}, tag -> {});
        }
        await("both members own keys", () -> owners().valueStream().distinct().count() == 2);
        return owners();
    }

    private ObjectNode owners() throws Exception {
        ObjectNode owners = NodeEndpoint.JSON.createObjectNode();
        for (int i = 0; i < KEYS; i++) {
            owners.set(
                    "key-" + i,
                    node.get(queuePath("balance") + "/members/locate?key=key-" + i)
                            .path("owner"));
        }
        return owners;
    }

    private void declareElastic(String queue, Map<String, Object> arguments) throws IOException {
        Map<String, Object> all = new HashMap<>(arguments);
        all.putAll(Map.of("x-elastic", true, "x-hash-header", "key"));
        declare(queue, all);
    }

    private void declare(String queue, Map<String, Object> arguments) throws IOException {
        Map<String, Object> all = new HashMap<>(arguments);
        all.put("x-queue-type", type);
        channel.queueDeclare(name(queue), true, false, false, all);
    }

    private void publish(String exchange, String routingKey, String key, String text) throws IOException {
        AMQP.BasicProperties properties = MessageProperties.MINIMAL_PERSISTENT_BASIC
                .builder()
                .headers(Map.of("key", key))
                .build();
        channel.basicPublish(exchange, routingKey, properties, (key + " " + text).getBytes(UTF_8));
    }

    private GetResponse next(String queue) throws IOException {
        return channel.basicGet(name(queue), false);
    }

    private ArrayNode takeAll(String queue) throws IOException {
        ArrayNode bodies = NodeEndpoint.JSON.createArrayNode();
        for (GetResponse got = channel.basicGet(name(queue), true);
                got != null;
                got = channel.basicGet(name(queue), true)) {
            bodies.add(new String(got.getBody(), UTF_8));
        }
        return bodies;
    }

    private String name(String queue) {
        return queue + "-" + type;
    }

    private String queuePath(String queue) {
        return "queues/" + VHOST + "/" + name(queue);
    }
}
