package io.jumpmq.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Fills a broker with one of everything that it stores, so that its data directory can be saved as a fixture for
 * upgrade tests. Nothing expires, since the fixtures are opened years later.
 */
public final class ReleaseWorkload {
    static final String VHOST = "shop";
    static final List<String> RINGS = List.of("ring", "ring-rabbitmq", "ring-jump-back", "ring-header");

    private static final List<Map<String, Object>> RING_ARGUMENTS = List.of(
            Map.of(),
            Map.of("hash-algorithm", "rabbitmq"),
            Map.of("hash-algorithm", "jump-back"),
            Map.of("hash-header", "key"));
    private static final int RING_QUEUES = 6;
    private static final List<String> ELASTIC_QUEUES = List.of("elastic", "elastic-quorum");

    /**
     * A message delay that outlasts the recording, so that the messages are pending in the fixture and due when a test
     * opens it.
     */
    private static final Duration SHORT_DELAY = Duration.ofSeconds(25);

    private static final Duration CENTURY = Duration.ofDays(36_500);

    private ReleaseWorkload() {}

    /** Spreads the queues over the nodes. Returns an open connection that holds unacknowledged deliveries. */
    public static Connection fill(List<NodeEndpoint> nodes) throws Exception {
        NodeEndpoint first = nodes.get(0);
        defineAccess(first);
        declareQueues(nodes);
        Connection connection = first.connect();
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        declareRings(first, channel);
        declareOtherExchanges(channel);
        publish(channel);
        acknowledgeSome(channel);
        fillElasticQueues(channel);
        // The confirm of this message shows that the earlier acknowledgements are stored.
        channel.basicPublish("", "classic", MessageProperties.PERSISTENT_TEXT_PLAIN, "last".getBytes(UTF_8));
        channel.waitForConfirmsOrDie();
        return connection;
    }

    /** Publishes six messages that are soon due, in another order than they were sent, and one that stays pending. */
    static void delayMessages(Channel channel) throws Exception {
        channel.confirmSelect();
        for (int i = 0; i < 7; i++) {
            Duration delay = i == 0 ? CENTURY : SHORT_DELAY.plusSeconds(i % 2);
            channel.basicPublish("delayed", "due", withHeader("x-delay", delay.toMillis()), body("delayed", i));
        }
        channel.waitForConfirmsOrDie();
    }

    private static void defineAccess(NodeEndpoint node) throws Exception {
        node.require("PUT", "vhosts/shop", "{'description':'the shop','tags':'a,b'}");
        node.require("PUT", "vhosts/zw%C3%B6lf%2F12", "{}");
        node.require("PUT", "users/app", "{'password':'secret','tags':'management,policymaker'}");
        node.require("PUT", "users/deleted", "{'password':'secret','tags':''}");
        node.require("DELETE", "users/deleted", "");
        node.require("PUT", "permissions/shop/app", "{'configure':'^(?!no).*','write':'.*','read':'.*'}");
        node.require("PUT", "permissions/shop/guest", "{'configure':'.*','write':'.*','read':'.*'}");
        node.require("PUT", "policies/shop/short", """
                {'pattern':'^short','priority':3,'apply-to':'queues',
                 'definition':{'max-length':5,'dead-letter-exchange':'','dead-letter-routing-key':'dead'}}""");
        node.require("PUT", "operator-policies/shop/limit", """
                {'pattern':'^classic','apply-to':'queues','definition':{'max-length':1000}}""");
        node.require("PUT", "vhost-limits/shop/max-queues", "{'value':500}");
    }

    private static void declareQueues(List<NodeEndpoint> nodes) throws Exception {
        Map<String, Map<String, Object>> queues = new TreeMap<>(Map.of(
                "quorum", Map.of("x-queue-type", "quorum", "x-delivery-limit", 20),
                "elastic", Map.of("x-elastic", true, "x-hash-header", "key"),
                "elastic-quorum", Map.of("x-elastic", true, "x-hash-header", "key", "x-queue-type", "quorum"),
                "priority", Map.of("x-max-priority", 5),
                "single", Map.of("x-single-active-consumer", true, "x-message-ttl", 60_000)));
        List.of("classic", "short", "dead", "purged", "reminders", "großes")
                .forEach(queue -> queues.put(queue, Map.of()));
        for (int i = 0; i < RING_QUEUES; i++) {
            queues.put("r" + i, Map.of());
        }
        List<String> names = List.copyOf(queues.keySet());
        for (int home = 0; home < nodes.size(); home++) {
            try (Connection connection = nodes.get(home).connect()) {
                Channel channel = connection.createChannel();
                for (int i = home; i < names.size(); i += nodes.size()) {
                    channel.queueDeclare(names.get(i), true, false, false, queues.get(names.get(i)));
                }
            }
        }
    }

    /**
     * Declares the rings, and changes their bindings and weights. The bucket arrays then depend on their history, and
     * cannot be rebuilt from the bindings.
     */
    private static void declareRings(NodeEndpoint node, Channel channel) throws Exception {
        for (String ring : RINGS) {
            channel.exchangeDeclare(ring, "x-consistent-hash", true, false, RING_ARGUMENTS.get(RINGS.indexOf(ring)));
            for (int i = 0; i < RING_QUEUES; i++) {
                channel.queueBind("r" + i, ring, Integer.toString(i + 1));
            }
            channel.queueUnbind("r1", ring, "2");
            channel.queueBind("r1", ring, "3");
            node.require("PUT", "rings/shop/" + ring + "/weights", "{'weights':{'r0':4,'r3':1}}");
        }
        channel.queueDelete("r2");
    }

    private static void declareOtherExchanges(Channel channel) throws IOException {
        channel.exchangeDeclare("topic", "topic", true, false, Map.of("alternate-exchange", "amq.fanout"));
        channel.exchangeDeclare("headers", "headers", true);
        channel.queueBind("single", "topic", "a.*.#");
        channel.queueBind("single", "headers", "", Map.of("x-match", "any", "n", 5, "s", "x"));
        channel.exchangeBind("ring", "topic", "to.ring");
        channel.exchangeDeclare("delayed", "x-delayed-message", true, false, Map.of("x-delayed-type", "direct"));
        channel.queueBind("reminders", "delayed", "due");
    }

    private static void publish(Channel channel) throws Exception {
        for (int i = 0; i < 40; i++) {
            channel.basicPublish("ring", "key-" + i % 20, MessageProperties.MINIMAL_PERSISTENT_BASIC, body("ring", i));
        }
        for (String queue : List.of("classic", "quorum", "priority", "short", "purged")) {
            for (int i = 0; i < 12; i++) {
                channel.basicPublish("", queue, allProperties(i * 7 % 6), body(queue, i));
            }
        }
        // Together these bodies exceed one store segment of 4 MB.
        for (String text : List.of("", "a".repeat(3 << 20), "b".repeat(2 << 20), "end")) {
            channel.basicPublish("", "großes", MessageProperties.PERSISTENT_BASIC, text.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
        channel.queuePurge("purged");
    }

    private static void acknowledgeSome(Channel channel) throws IOException {
        for (String queue : List.of("classic", "quorum", "priority")) {
            for (int i = 0; i < 6; i++) {
                GetResponse delivery = channel.basicGet(queue, false);
                if (i % 2 == 1) {
                    channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                }
            }
        }
    }

    /** Fills the elastic queues. In each, one message is acknowledged and one stays unacknowledged. */
    private static void fillElasticQueues(Channel channel) throws Exception {
        for (String queue : ELASTIC_QUEUES) {
            for (int i = 0; i < 12; i++) {
                channel.basicPublish("", queue, withHeader("key", "key-" + i % 4), body(queue, i));
            }
            channel.waitForConfirmsOrDie();
            channel.basicAck(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
            channel.basicGet(queue, false);
        }
    }

    private static AMQP.BasicProperties withHeader(String name, Object value) {
        return MessageProperties.MINIMAL_PERSISTENT_BASIC
                .builder()
                .headers(Map.of(name, value))
                .build();
    }

    private static byte[] body(String prefix, int number) {
        return (prefix + "-" + number).getBytes(UTF_8);
    }

    private static AMQP.BasicProperties allProperties(int priority) {
        return new AMQP.BasicProperties.Builder()
                .contentType("a/b")
                .contentEncoding("e")
                .headers(Map.of(
                        "text",
                        "ü",
                        "long",
                        1L << 40,
                        "decimal",
                        new BigDecimal("1.25"),
                        "list",
                        List.of(1, "x"),
                        "table",
                        Map.of("flag", true)))
                .deliveryMode(2)
                .priority(priority)
                .correlationId("c")
                .replyTo("r")
                .messageId("m")
                .timestamp(Date.from(Instant.ofEpochSecond(1_700_000_000)))
                .type("t")
                .userId("app")
                .appId("a")
                .build();
    }
}
