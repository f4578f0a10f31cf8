package io.jumpmq.release;

import static io.jumpmq.release.ConditionWait.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/** A workload's channel to its virtual host, for queues of one type. The queues' names end with that type. */
record WorkloadChannel(NodeEndpoint node, String vhost, Channel channel, String type) {
    interface Step {
        void run(WorkloadChannel client) throws Exception;
    }

    interface Observation {
        void run(WorkloadChannel client, ObjectNode seen) throws Exception;
    }

    /** Creates a virtual host that the users of the {@link ReleaseWorkload} may use. */
    static void createVhost(NodeEndpoint node, String vhost) throws Exception {
        node.require("PUT", "vhosts/" + vhost, "{}");
        for (String user : List.of("app", "guest")) {
            node.require("PUT", "permissions/" + vhost + "/" + user, "{'configure':'.*','write':'.*','read':'.*'}");
        }
    }

    /** As {@link #createVhost}, on a node without the {@link ReleaseWorkload}. */
    static void createUserAndVhost(NodeEndpoint node, String vhost) throws Exception {
        node.require("PUT", "users/app", "{'password':'secret','tags':''}");
        createVhost(node, vhost);
    }

    /** Runs a step for classic queues on the first node, and for quorum queues on the last. */
    static void forEachType(List<NodeEndpoint> nodes, String vhost, Step step) throws Exception {
        for (String type : List.of("classic", "quorum")) {
            run(nodes.get(type.equals("classic") ? 0 : nodes.size() - 1), vhost, type, step);
        }
    }

    /** Runs a step for queues of one type, on a connection of its own. */
    static void run(NodeEndpoint node, String vhost, String type, Step step) throws Exception {
        try (Connection connection = node.connect(vhost)) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            step.run(new WorkloadChannel(node, vhost, channel, type));
        }
    }

    /** Returns a document with one observation for each type of queue. */
    static ObjectNode observe(NodeEndpoint node, String vhost, Observation observation) throws Exception {
        ObjectNode all = NodeEndpoint.JSON.createObjectNode();
        forEachType(List.of(node), vhost, client -> observation.run(client, all.putObject(client.type())));
        return all;
    }

    String name(String queue) {
        return queue + "-" + type;
    }

    String path(String queue) {
        return "queues/" + vhost + "/" + name(queue);
    }

    void declare(String queue, Map<String, Object> arguments) throws IOException {
        Map<String, Object> all = new HashMap<>(arguments);
        all.put("x-queue-type", type);
        channel.queueDeclare(name(queue), true, false, false, all);
    }

    /** Declares an elastic queue whose keys are in the header {@code key}. */
    void declareElastic(String queue, Map<String, Object> arguments) throws IOException {
        Map<String, Object> all = new HashMap<>(arguments);
        all.putAll(Map.of("x-elastic", true, "x-hash-header", "key"));
        declare(queue, all);
    }

    /** Publishes a persistent message, and returns whether it was confirmed. */
    boolean offer(String exchange, String routingKey, Map<String, Object> headers, String body) throws Exception {
        AMQP.BasicProperties properties = MessageProperties.MINIMAL_PERSISTENT_BASIC
                .builder()
                .headers(headers)
                .build();
        channel.basicPublish(exchange, routingKey, properties, body.getBytes(UTF_8));
        return channel.waitForConfirms();
    }

    /** As {@link #offer}, for messages that must be confirmed. */
    void publish(String exchange, String routingKey, Map<String, Object> headers, String... bodies) throws Exception {
        for (String body : bodies) {
            if (!offer(exchange, routingKey, headers, body)) {
                throw new IOException("the message '" + body + "' for '" + routingKey + "' was nacked");
            }
        }
    }

    /** Waits for {@code count} messages, and returns their bodies and those of all others that the queue delivers. */
    List<String> take(String queue, int count) throws Exception {
        return get(queue, count, true);
    }

    /** As {@link #take}, but leaves the messages unacknowledged. */
    List<String> hold(String queue, int count) throws Exception {
        return get(queue, count, false);
    }

    /** Waits for one message, and leaves it unacknowledged. */
    GetResponse next(String queue) throws Exception {
        AtomicReference<GetResponse> got = new AtomicReference<>();
        await(name(queue) + " delivers a message", () -> {
            got.set(channel.basicGet(name(queue), false));
            return got.get() != null;
        });
        return got.get();
    }

    private List<String> get(String queue, int count, boolean autoAck) throws Exception {
        List<String> bodies = new ArrayList<>();
        await(name(queue) + " delivers " + count + " messages", () -> {
            for (GetResponse got = channel.basicGet(name(queue), autoAck);
                    got != null;
                    got = channel.basicGet(name(queue), autoAck)) {
                bodies.add(new String(got.getBody(), UTF_8));
            }
            return bodies.size() >= count;
        });
        return bodies;
    }
}
