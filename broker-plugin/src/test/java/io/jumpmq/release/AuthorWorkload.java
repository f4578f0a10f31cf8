package io.jumpmq.release;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store the authors of a ring's weights, and policies with {@code spread-consumers} and {@code expected-wait}, and
 * reads them back as clients would, to test upgrades. It covers a weight that holds, one that a bind has undone, a drained queue,
 * and the weight of a queue that was deleted since.
 */
public final class AuthorWorkload {
    private static final String VHOST = "authors";
    private static final List<String> QUEUES = List.of("set", "undone", "drained", "deleted");

    private AuthorWorkload() {}

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        NodeEndpoint first = nodes.get(0);
        WorkloadChannel.createVhost(first, VHOST);
        first.require("PUT", "policies/" + VHOST + "/spread", """
                {'pattern':'^ring','apply-to':'exchanges','definition':{'spread-consumers':true}}""");
        first.require("PUT", "policies/" + VHOST + "/wait", """
                {'pattern':'^set','apply-to':'queues','definition':{'expected-wait':600000,'max-length':9}}""");
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            client.channel().exchangeDeclare(client.name("ring"), "x-consistent-hash", true);
            for (String queue : QUEUES) {
                declareAndBind(client, queue);
            }
            String weights = "{'weights':{'%s':20,'%s':30,'%s':0,'%s':40}}"
                    .formatted(QUEUES.stream().map(client::name).toArray());
            client.node().require("PUT", ringPath(client) + "/weights", weights);
            declareAndBind(client, "undone");
            client.channel().queueDelete(client.name("deleted"));
        });
    }

    /** Returns what clients observe. This binds the drained and the deleted queue again. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            seen.set("ring", ((ObjectNode) node.get(ringPath(client))).retain("digest", "epoch"));
            for (JsonNode ring : node.get("definitions/" + VHOST).required("rings")) {
                if (ring.required("exchange").asText().equals(client.name("ring"))) {
                    seen.set("authors", ring.required("authors"));
                }
            }
            seen.set(
                    "policy of the ring",
                    node.get("policies/" + VHOST + "/spread").required("definition"));
            seen.set("policy of a queue", node.get(client.path("set")).required("effective_policy_definition"));
            seen.put("undone", undone(client));
            declareAndBind(client, "drained");
            declareAndBind(client, "deleted");
            seen.put("undone after further binds", undone(client));
        });
    }

    private static void declareAndBind(WorkloadChannel client, String queue) throws Exception {
        client.declare(queue, Map.of("x-single-active-consumer", true));
        client.channel().queueBind(client.name(queue), client.name("ring"), "10");
    }

    /** The queues that the ring's problems name as undone. */
    private static String undone(WorkloadChannel client) throws Exception {
        List<String> rows = client.node()
                .get(ringPath(client))
                .required("problems")
                .valueStream()
                .filter(row -> row.required("kind").asText().equals("weight_undone"))
                .map(JsonNode::toString)
                .toList();
        return QUEUES.stream()
                .filter(queue -> rows.stream().anyMatch(row -> row.contains(client.name(queue))))
                .toList()
                .toString();
    }

    private static String ringPath(WorkloadChannel client) {
        return "rings/" + VHOST + "/" + client.name("ring");
    }
}
