package io.jumpmq.release;

import static io.jumpmq.release.ConditionWait.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store what a skip, a retirement, an import and an outage leave behind, and reads it back as clients would, to
 * test upgrades. It covers a message that was skipped while a consumer had it, a backlog that is exempt from a length limit, a
 * ring that ignores its seed, and failures that did not count.
 */
public final class InterventionWorkload {
    private static final String VHOST = "interventions";
    private static final Map<String, Object> KEY = Map.of("key", "a");
    private static final Map<String, Object> SEED = Map.of("hash-seed", 7);

    /** More than the 16 stuck keys beyond which a queue marks the messages whose failures do not count. */
    private static final int FAILING_KEYS = 24;

    private InterventionWorkload() {}

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        WorkloadChannel.createVhost(nodes.get(0), VHOST);
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            skipRunningDelivery(client);
            retireIntoLimitedQueue(client);
            importIgnoredSeed(client);
            failAllKeys(client);
        });
    }

    /** Returns what clients observe. This consumes the messages. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            seen.put("after the skip", client.take("skipped", 1).toString());

            client.publish("", client.name("limited"), Map.of(), "new");
            seen.put("beyond the limit", client.take("limited", 1).toString());

            client.channel().exchangeDeclare(client.name("unseeded"), "x-consistent-hash", true, false, SEED);
            String ring = ringPath(client, "unseeded");
            seen.set("ignored seed", ((ObjectNode) client.node().get(ring)).retain("seed", "digest"));
            seen.set(
                    "its arguments",
                    client.node()
                            .get("exchanges/" + VHOST + "/" + client.name("unseeded"))
                            .required("arguments"));

            client.node().require("POST", client.path("outage") + "/keys/stuck/retry", "{}");
            seen.put(
                    "after the outage",
                    client.take("outage", FAILING_KEYS).stream()
                            .sorted()
                            .toList()
                            .toString());
        });
    }

    private static String ringPath(WorkloadChannel client, String ring) {
        return "rings/" + VHOST + "/" + client.name(ring);
    }

    private static void skipRunningDelivery(WorkloadChannel client) throws Exception {
        client.declareElastic("skipped", Map.of());
        client.publish("", client.name("skipped"), KEY, "a/1", "a/2");
        client.hold("skipped", 1);
        client.node().require("POST", client.path("skipped") + "/keys/skip", "{'key':'a','drop':true}");
    }

    /** Moves three messages into a queue whose limit is three, and then publishes two more to it. */
    private static void retireIntoLimitedQueue(WorkloadChannel client) throws Exception {
        client.channel().exchangeDeclare(client.name("ring"), "x-consistent-hash", true);
        client.declare("retired", Map.of());
        client.channel().queueBind(client.name("retired"), client.name("ring"), "1");
        client.publish(client.name("ring"), "a", Map.of(), "1", "2", "3");
        client.declare("limited", Map.of("x-max-length", 3));
        client.channel().queueBind(client.name("limited"), client.name("ring"), "1");
        String retirements = ringPath(client, "ring") + "/retirements";
        client.node().require("POST", retirements, "{'queues':['" + client.name("retired") + "']}");
        await("the retirement ends", () -> client.node().get(retirements).isEmpty());
        client.publish("", client.name("limited"), Map.of(), "4", "5");
    }

    /** Imports a ring as release 0.4.0 exported it: the exchange has a {@code hash-seed}, and its placement has none. */
    private static void importIgnoredSeed(WorkloadChannel client) throws Exception {
        String ring = client.name("unseeded");
        client.channel().exchangeDeclare(ring, "x-consistent-hash", true);
        client.declare("bound", Map.of());
        client.channel().queueBind(client.name("bound"), ring, "10");
        ObjectNode export = (ObjectNode) client.node().get("definitions/" + VHOST);
        keepOnly(export, "exchanges", "name", ring);
        keepOnly(export, "bindings", "source", ring);
        keepOnly(export, "rings", "exchange", ring);
        keepOnly(export, "queues", "name", client.name("bound"));
        export.withObject("/exchanges/0/arguments").setAll(NodeEndpoint.JSON.<ObjectNode>valueToTree(SEED));
        client.channel().exchangeDelete(ring);
        client.node().require("POST", "definitions/" + VHOST, export.toString());
    }

    private static void failAllKeys(WorkloadChannel client) throws Exception {
        long delay = Duration.ofDays(1).toMillis();
        client.declareElastic(
                "outage",
                Map.of(
                        "x-outage-detection",
                        true,
                        "x-delayed-retry-type",
                        "all",
                        "x-delayed-retry-min",
                        delay,
                        "x-delayed-retry-max",
                        delay));
        for (int i = 0; i < FAILING_KEYS; i++) {
            client.publish("", client.name("outage"), Map.of("key", "key-" + i), "job-" + i);
        }
        client.channel()
                .basicConsume(
                        client.name("outage"),
                        false,
                        (tag, delivery) -> client.channel()
                                .basicReject(delivery.getEnvelope().getDeliveryTag(), true),
                        tag -> {});
        await(
                "all keys are stuck",
                () -> client.node()
                                .get(client.path("outage") + "/keys/stuck")
                                .path("total")
                                .asInt()
                        == FAILING_KEYS);
    }

    private static void keepOnly(ObjectNode export, String section, String field, String name) {
        export.withArray(section)
                .removeIf(element -> !element.path(field).asText().equals(name));
    }
}
