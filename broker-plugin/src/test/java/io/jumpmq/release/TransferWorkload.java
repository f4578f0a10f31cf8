package io.jumpmq.release;

import static io.jumpmq.release.ConditionWait.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Makes a broker store unfinished transfers, and lets them finish later, to test upgrades. It covers shovels with a
 * backlog, retirements with a deferred bind, and a queue of the type {@code elastic}. Each transfer waits because a
 * policy limits the length of its destination, whose name starts with {@code full-}.
 */
public final class TransferWorkload {
    private static final String VHOST = "transfers";
    private static final String LIMIT_POLICY = "policies/" + VHOST + "/full";
    private static final String RESTRICTED_USER = "mover";
    private static final String EXCHANGE = "amq.topic";

    private static final List<String> TYPES = List.of("classic", "quorum");
    private static final List<String> SHOVELS = List.of("administrator", "restricted", "exchange");
    private static final int LIMIT = 3;
    private static final int KEYS = 4;
    private static final int BACKLOG = 20;

    private final NodeEndpoint node;
    private final Channel channel;

    private TransferWorkload(NodeEndpoint node, Connection connection) throws IOException {
        this.node = node;
        this.channel = connection.createChannel();
        channel.confirmSelect();
    }

    /** Starts the transfers. The sources are on the first node, and the destinations on the last. */
    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        NodeEndpoint first = nodes.get(0);
        NodeEndpoint last = nodes.get(nodes.size() - 1);
        defineAccess(first);
        try (Connection toFirst = first.connect(VHOST);
                Connection toLast = last.connect(VHOST)) {
            TransferWorkload sources = new TransferWorkload(first, toFirst);
            TransferWorkload destinations = new TransferWorkload(last, toLast);
            for (String shovel : SHOVELS) {
                destinations.declare("full-" + shovel, "classic");
            }
            for (String type : TYPES) {
                destinations.declare("full-" + type, type);
                sources.startRetirement(type);
            }
            sources.startShovels();
            sources.fillElasticQueue();
        }
    }

    /**
     * Removes the length limit, waits until all transfers have finished, and returns what clients observe. This
     * consumes the messages.
     */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        ObjectNode seen = NodeEndpoint.JSON.createObjectNode();
        try (Connection connection = node.connect(VHOST)) {
            TransferWorkload workload = new TransferWorkload(node, connection);
            for (String type : TYPES) {
                seen.set("retirement of " + type, workload.retirement(type).retain("queue", "bind_deferred"));
            }
            node.require("DELETE", LIMIT_POLICY, "");
            for (String type : TYPES) {
                seen.set("after the retirement of " + type, workload.endRetirement(type));
            }
            for (String shovel : SHOVELS) {
                seen.set("shovel " + shovel, workload.drainShovel(shovel));
            }
            workload.revokeRestrictedUser();
            seen.set("elastic", workload.take("elastic", BACKLOG));
        }
        return seen;
    }

    private static void defineAccess(NodeEndpoint node) throws Exception {
        node.require("PUT", "vhosts/" + VHOST, "{}");
        for (String user : List.of("app", "guest")) {
            node.require("PUT", permissions(user), "{'configure':'.*','write':'.*','read':'.*'}");
        }
        node.require("PUT", "users/" + RESTRICTED_USER, "{'password':'secret','tags':'policymaker'}");
        node.require(
                "PUT",
                permissions(RESTRICTED_USER),
                "{'configure':'^$','write':'^amq.default$','read':'^restricted$'}");
        node.require("PUT", LIMIT_POLICY, """
                {'pattern':'^full-','apply-to':'queues',
                 'definition':{'max-length':%d,'overflow':'reject-publish'}}""".formatted(LIMIT));
    }

    private void startRetirement(String type) throws Exception {
        String ring = "ring-" + type;
        String retiring = "retiring-" + type;
        channel.exchangeDeclare(ring, "x-consistent-hash", true, false, Map.of("hash-header", "key"));
        declare(retiring, type);
        channel.queueBind(retiring, ring, "10");
        publish(ring, "", 0, BACKLOG);
        channel.queueBind("full-" + type, ring, "1");
        node.require("POST", ringPath(type) + "/retirements", "{'queues':['" + retiring + "']}");
        channel.queueBind(retiring, ring, "10");
        awaitFull(type);
        await("the retirement reports its obstacle", () -> retirement(type).hasNonNull("obstacle"));
    }

    private ObjectNode retirement(String type) throws Exception {
        return (ObjectNode) node.get(ringPath(type) + "/retirements").required(0);
    }

    private ObjectNode endRetirement(String type) throws Exception {
        ObjectNode seen = NodeEndpoint.JSON.createObjectNode();
        String retired = "retiring-" + type;
        await(
                "the retirement of " + retired + " ends",
                () -> node.get(ringPath(type) + "/retirements").isEmpty());
        seen.put("left", channel.messageCount(retired));
        seen.set("moved", take("full-" + type, BACKLOG));
        String binding = "bindings/" + VHOST + "/e/ring-" + type + "/q/" + retired;
        await("the deferred bind takes effect", () -> !node.get(binding).isEmpty());
        seen.set("weight", node.get(binding).required(0).path("routing_key"));
        channel.queueUnbind("full-" + type, "ring-" + type, "1");
        publish("ring-" + type, "", BACKLOG, KEYS);
        seen.set("routed after the bind", take(retired, KEYS));
        return seen;
    }

    private void startShovels() throws Exception {
        declare("administrator", "quorum");
        declare("restricted", "classic");
        node.require("PUT", parameter("administrator"), definition("administrator", "'src-queue':'administrator'"));
        node.as(RESTRICTED_USER, "secret")
                .require("PUT", parameter("restricted"), definition("restricted", "'src-queue':'restricted'"));
        node.require(
                "PUT",
                parameter("exchange"),
                definition("exchange", "'src-exchange':'" + EXCHANGE + "','src-exchange-key':'#'"));
        await(
                "the shovel has bound its buffer",
                () -> !node.get("exchanges/" + VHOST + "/" + EXCHANGE + "/bindings/source")
                        .isEmpty());
        for (String shovel : SHOVELS) {
            feed(shovel, 0, BACKLOG);
            awaitFull(shovel);
        }
    }

    private static String definition(String shovel, String source) {
        return """
                {'value':{'src-uri':'amqp:///%1$s',%2$s,'src-prefetch-count':5,
                 'dest-uri':'amqp:///%1$s','dest-queue':'full-%3$s','reconnect-delay':1}}""".formatted(VHOST, source, shovel);
    }

    private void feed(String shovel, int first, int count) throws Exception {
        publish(shovel.equals("exchange") ? EXCHANGE : "", shovel, first, count);
    }

    /** Takes the shovel's backlog from its destination, and some messages that are published only now. */
    private JsonNode drainShovel(String shovel) throws Exception {
        feed(shovel, BACKLOG, KEYS);
        return take("full-" + shovel, BACKLOG + KEYS);
    }

    /** Shows that the restricted user's shovel still depends on that user's permissions. */
    private void revokeRestrictedUser() throws Exception {
        node.require("PUT", permissions(RESTRICTED_USER), "{'configure':'^$','write':'^$','read':'^$'}");
        await(
                "the restricted user's shovel stops",
                () -> node.get("shovels/vhost/" + VHOST + "/restricted")
                        .path("reason")
                        .asText()
                        .contains("'" + RESTRICTED_USER + "'"));
    }

    private void fillElasticQueue() throws Exception {
        channel.queueDeclare("elastic", true, false, false, Map.of("x-queue-type", "elastic", "x-hash-header", "key"));
        publish("", "elastic", 0, BACKLOG);
    }

    private void declare(String queue, String type) throws IOException {
        channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", type));
    }

    private void awaitFull(String name) throws Exception {
        await("full-" + name + " is full", () -> channel.messageCount("full-" + name) >= LIMIT);
    }

    private void publish(String exchange, String routingKey, int first, int count) throws Exception {
        for (int i = first; i < first + count; i++) {
            AMQP.BasicProperties properties = MessageProperties.MINIMAL_PERSISTENT_BASIC
                    .builder()
                    .headers(Map.of("key", "key-" + i % KEYS))
                    .build();
            channel.basicPublish(
                    exchange, routingKey, properties, Integer.toString(i).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
    }

    /**
     * Takes messages until {@code count} different ones have arrived, and returns each key's first arrivals in their
     * order. A transfer that was interrupted may repeat messages.
     */
    private ObjectNode take(String queue, int count) throws Exception {
        ObjectNode keys = NodeEndpoint.JSON.createObjectNode();
        Set<String> arrived = new HashSet<>();
        await(count + " messages arrive in " + queue, () -> {
            for (GetResponse got = channel.basicGet(queue, true); got != null; got = channel.basicGet(queue, true)) {
                String body = new String(got.getBody(), UTF_8);
                String key = got.getProps().getHeaders().get("key").toString();
                if (arrived.add(body)) {
                    keys.put(key, (keys.path(key).asText() + " " + body).strip());
                }
            }
            return arrived.size() >= count;
        });
        return keys;
    }

    private static String permissions(String user) {
        return "permissions/" + VHOST + "/" + user;
    }

    private static String parameter(String shovel) {
        return "parameters/shovel/" + VHOST + "/" + shovel;
    }

    private static String ringPath(String type) {
        return "rings/" + VHOST + "/ring-" + type;
    }
}
