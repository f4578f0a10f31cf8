package io.jumpmq.release;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store what operators and workers change while a queue runs, and reads it back as clients would, to test
 * upgrades. It covers changed queues, pinned and undone weights, a seed, a postponement, and back-offs.
 */
public final class ChangeWorkload {
    private static final String VHOST = "changes";
    private static final List<String> RING_QUEUES = List.of("pinned", "drained", "undone");

    /** The longest wait that a worker can ask for. */
    private static final long TEN_YEARS = Duration.ofDays(3_650).toMillis();

    private ChangeWorkload() {}

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        WorkloadChannel.createVhost(nodes.get(0), VHOST);
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            changeQueues(client);
            pinWeights(client);
            makeRequests(client);
        });
    }

    /** Returns what clients observe. This consumes the messages, and ends the postponements and back-offs. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            observeQueues(client, seen.putObject("queues"));
            observeRing(client, seen.putObject("ring"));
            observeRequests(client, seen.putObject("requests"));
        });
    }

    private static Map<String, Object> headers(String key, String account) {
        return Map.of("key", key, "account", account);
    }

    private static void change(WorkloadChannel client, String queue, String arguments) throws Exception {
        client.node().require("PATCH", client.path(queue), "{'arguments':{" + arguments + "}}");
    }

    /** One queue gets a length limit. The other, with a backlog, becomes elastic and then gets another key. */
    private static void changeQueues(WorkloadChannel client) throws Exception {
        client.declare("limited", Map.of("x-max-unacked", "5"));
        change(client, "limited", "'x-max-length':1,'x-overflow':'reject-publish'");
        client.declare("rekeyed", Map.of());
        client.publish("", client.name("rekeyed"), headers("k", "a"), "a/1", "a/2");
        change(client, "rekeyed", "'x-elastic':true,'x-hash-header':'key'");
        client.publish("", client.name("rekeyed"), headers("k", "b"), "b/1", "b/2");
        change(client, "rekeyed", "'x-hash-header':'account'");
    }

    private static void observeQueues(WorkloadChannel client, ObjectNode seen) throws Exception {
        client.declare("limited", Map.of("x-max-unacked", "5")); // The earlier arguments are still accepted.
        client.declare("rekeyed", Map.of());
        for (String queue : List.of("limited", "rekeyed")) {
            seen.set(queue, client.node().get(client.path(queue)).path("arguments"));
        }
        client.publish("", client.name("limited"), Map.of(), "1");
        seen.put("a second message is accepted", client.offer("", client.name("limited"), Map.of(), "2"));
        seen.put("the first of each new key", sorted(client.hold("rekeyed", 2)));
    }

    private static void pinWeights(WorkloadChannel client) throws Exception {
        String ring = client.name("ring");
        client.channel().exchangeDeclare(ring, "x-consistent-hash", true, false, Map.of("hash-seed", 7));
        for (String queue : RING_QUEUES) {
            client.declare(queue, Map.of());
            client.channel().queueBind(client.name(queue), ring, "10");
        }
        String weights = "rings/" + VHOST + "/" + ring + "/weights";
        client.node()
                .require(
                        "PUT",
                        weights,
                        "{'weights':{'%s':30,'%s':0},'pin':true}"
                                .formatted(client.name("pinned"), client.name("drained")));
        client.node().require("PUT", weights, "{'weights':{'%s':20}}".formatted(client.name("undone")));
        client.channel().queueBind(client.name("undone"), ring, "10");
    }

    private static void observeRing(WorkloadChannel client, ObjectNode seen) throws Exception {
        String ring = client.name("ring");
        for (String queue : RING_QUEUES) { // As the application does at each start.
            client.channel().queueBind(client.name(queue), ring, "10");
        }
        String path = "rings/" + VHOST + "/" + ring;
        seen.set("export", client.node().get(path + "/export"));
        seen.put(
                "warnings",
                client.node()
                        .get(path)
                        .path("warnings")
                        .findValuesAsText("kind")
                        .toString());
        for (int i = 0; i < 10; i++) {
            seen.set(
                    "key-" + i, client.node().get(path + "/locate?key=key-" + i).path("bucket"));
        }
    }

    private static void makeRequests(WorkloadChannel client) throws Exception {
        Map<String, Object> retries =
                Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 1, "x-delayed-retry-max", TEN_YEARS);
        client.declareElastic("postponed", retries);
        client.declareElastic("backing-off", retries);
        client.declareElastic("tenant-backing-off", retries);
        change(client, "tenant-backing-off", "'x-tenant-header':'account'");
        for (String queue : List.of("postponed", "backing-off", "tenant-backing-off")) {
            client.publish("", client.name(queue), headers("a", "a"), "a/1", "a/2");
            request(client, queue, queue.equals("postponed") ? "postpone" : "back-off");
            client.publish("", client.name(queue), headers("b", "b"), "b/1");
        }
    }

    /** Takes a queue's first message, and makes a request for it. */
    private static void request(WorkloadChannel client, String queue, String verb) throws Exception {
        Object receipt = client.next(queue).getProps().getHeaders().get("x-receipt");
        client.publish("amq.delivery", verb, Map.of("receipt", receipt, "ms", TEN_YEARS), "");
    }

    private static void observeRequests(WorkloadChannel client, ObjectNode seen) throws Exception {
        seen.put("while a key is postponed", client.take("postponed", 1).toString());
        client.node().require("POST", client.path("postponed") + "/keys/retry", "{'key':'a'}");
        seen.put("after the postponement", client.take("postponed", 2).toString());

        seen.put("while the queue backs off", client.take("backing-off", 0).toString());
        client.node().require("PUT", client.path("backing-off") + "/resume", "");
        seen.put("after its back-off", sorted(client.take("backing-off", 3)));

        seen.put(
                "while a tenant backs off", client.take("tenant-backing-off", 1).toString());
        client.node().require("POST", client.path("tenant-backing-off") + "/tenants/resume", "{'tenant':'a'}");
        seen.put(
                "after the tenant's back-off",
                client.take("tenant-backing-off", 2).toString());
    }

    private static String sorted(List<String> bodies) {
        return bodies.stream().sorted().toList().toString();
    }
}
