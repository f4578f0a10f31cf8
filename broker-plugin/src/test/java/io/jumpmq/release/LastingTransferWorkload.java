package io.jumpmq.release;

import static io.jumpmq.release.ConditionWait.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Makes a broker store what outlasts a transfer or a change of it, and reads that back as clients would, to test
 * upgrades. It covers a finished retirement with a late message, a shovel that has kept its buffer queue through a
 * change of its binding key, and a shovel that discards unroutable messages.
 *
 * <p>A shovel's offset in a stream is not covered, because only RabbitMQ has streams.
 */
public final class LastingTransferWorkload {
    private static final String VHOST = "lasting";

    private LastingTransferWorkload() {}

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        WorkloadChannel.createVhost(nodes.get(0), VHOST);
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            finishRetirement(client);
            startShovels(client);
        });
    }

    /** Returns what clients observe. This gives the shovels a destination, and consumes their messages. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            seen.set("stranded", ((ObjectNode) awaitStranded(client)).retain("queue", "messages"));

            client.channel().queueBind(client.name("collected"), client.name("out"), "kept");
            client.publish(client.name("in"), "old", Map.of(), "not bound");
            client.publish(client.name("in"), "new", Map.of(), "after the start");
            seen.put("kept buffer", firstArrivals(client, "collected", 3));

            client.channel().queueBind(client.name("routed"), client.name("out"), "routable");
            client.publish(client.name("feed"), "unroutable", Map.of(), "unroutable");
            client.publish(client.name("feed"), "routable", Map.of(), "routable");
            seen.put("discarding", firstArrivals(client, "routed", 1));
        });
    }

    private static void finishRetirement(WorkloadChannel client) throws Exception {
        client.channel().exchangeDeclare(client.name("ring"), "x-consistent-hash", true);
        for (String queue : List.of("retired", "remaining")) {
            client.declare(queue, Map.of());
            client.channel().queueBind(client.name(queue), client.name("ring"), "1");
        }
        String retirements = ringPath(client) + "/retirements";
        client.node().require("POST", retirements, "{'queues':['" + client.name("retired") + "']}");
        await("the retirement ends", () -> client.node().get(retirements).isEmpty());
        client.publish("", client.name("retired"), Map.of(), "late");
        awaitStranded(client);
    }

    private static JsonNode awaitStranded(WorkloadChannel client) throws Exception {
        await(
                "the ring reports the late message",
                () -> !client.node().get(ringPath(client)).path("stranded").isEmpty());
        return client.node().get(ringPath(client)).path("stranded").required(0);
    }

    private static String ringPath(WorkloadChannel client) {
        return "rings/" + VHOST + "/" + client.name("ring");
    }

    /** Starts shovels to an exchange without bindings, so that the first one keeps its backlog in its buffer queue. */
    private static void startShovels(WorkloadChannel client) throws Exception {
        client.channel().exchangeDeclare(client.name("in"), "direct", true);
        client.channel().exchangeDeclare(client.name("out"), "direct", true);
        client.channel().exchangeDeclare(client.name("feed"), "fanout", true);
        for (String queue : List.of("collected", "source", "routed")) {
            client.declare(queue, Map.of());
        }
        client.channel().queueBind(client.name("source"), client.name("feed"), "");
        for (String key : List.of("old", "new")) {
            String keys = "'src-exchange':'%s','src-exchange-key':'%s','dest-exchange-key':'kept'";
            setShovel(client, "keeping", keys.formatted(client.name("in"), key));
            client.publish(client.name("in"), key, Map.of(), "bound with " + key);
        }
        setShovel(client, "discarding", "'src-queue':'" + client.name("source") + "','dest-mandatory':false");
    }

    private static void setShovel(WorkloadChannel client, String name, String keys) throws Exception {
        String definition = """
                {'value':{'src-uri':'amqp:///%1$s','dest-uri':'amqp:///%1$s','dest-exchange':'%2$s',
                 'reconnect-delay':1,%3$s}}""".formatted(VHOST, client.name("out"), keys);
        client.node().require("PUT", "parameters/shovel/" + VHOST + "/" + client.name(name), definition);
    }

    /** Waits for {@code count} different messages. A shovel that was interrupted may repeat some. */
    private static String firstArrivals(WorkloadChannel client, String queue, int count) throws Exception {
        Set<String> arrived = new LinkedHashSet<>();
        while (arrived.size() < count) {
            arrived.addAll(client.take(queue, 1));
        }
        return arrived.toString();
    }
}
