package io.jumpmq.bench.suite;

import static io.jumpmq.bench.suite.CostlyRequests.titled;

import io.jumpmq.bench.suite.CostlyRequests.Request;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The cases of {@link CostlyRequests} that keep the catalog busy. */
final class CostlyDefinitions {

    private static final int QUEUES = 2_000;
    private static final int VHOSTS = 100;

    private CostlyDefinitions() {}

    static List<Titled> cases() {
        return List.of(
                titled("An import of 2,000 queues", (broker, channel) -> () -> importQueues(broker.node(1))),
                titled("10 policies that backtrack on 2,000 queues", (broker, channel) -> policies(broker.node(1))),
                titled(
                        "The deletion of a virtual host with 2,000 queues",
                        (broker, channel) -> deletion(broker.node(1))),
                titled("100 new virtual hosts", (broker, channel) -> () -> addVhosts(broker.node(1))));
    }

    private static void importQueues(Node node) throws IOException, InterruptedException {
        importQueues(node, "/");
    }

    private static void importQueues(Node node, String vhost) throws IOException, InterruptedException {
        String queue = "{\"vhost\":\"" + vhost + "\",\"name\":\"" + "a".repeat(100)
                + "%d\",\"durable\":true,\"auto_delete\":false,\"arguments\":{}}";
        String queues = IntStream.range(0, QUEUES).mapToObj(queue::formatted).collect(Collectors.joining(","));
        node.post("/api/definitions", "{\"queues\":[" + queues + "]}");
    }

    private static Request policies(Node node) throws IOException, InterruptedException {
        importQueues(node);
        return () -> {
            for (int i = 0; i < 10; i++) {
                node.send(
                        "PUT",
                        "/api/policies/%2F/p" + i,
                        "{\"pattern\":\"a.*[yz]|1" + i + "\",\"definition\":{\"max-length\":1}}");
            }
        };
    }

    private static Request deletion(Node node) throws IOException, InterruptedException {
        node.send("PUT", "/api/vhosts/large", "{}");
        importQueues(node, "large");
        return () -> node.send("DELETE", "/api/vhosts/large", "");
    }

    private static void addVhosts(Node node) throws IOException, InterruptedException {
        for (int i = 0; i < VHOSTS; i++) {
            node.send("PUT", "/api/vhosts/v" + i, "{}");
        }
        for (int i = 0; i < VHOSTS; i++) {
            node.send("DELETE", "/api/vhosts/v" + i, "");
        }
    }
}
