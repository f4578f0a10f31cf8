package io.jumpmq.app;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cluster.link.FaultProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A cluster of three processes, each behind a proxy through which the others reach it. */
final class ThreeNodes {
    private final Map<NodeProcess, FaultProxy> proxies = new LinkedHashMap<>();

    /** Starts the nodes, and waits until each has a vote. */
    ThreeNodes(Path folder) throws IOException {
        for (int i = 1; i <= 3; i++) {
            NodeProcess node = new NodeProcess("n" + i, folder);
            proxies.put(
                    node,
                    new FaultProxy(
                            new InetSocketAddress(host(node), node.clusterPort),
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), node.clusterPort),
                            i));
            if (i == 1) {
                start(node).awaitReady();
            } else {
                start(node, "--join", "127.0.0.1:" + all().get(0).clusterPort).awaitReady();
            }
        }
        NodeProcess.await(
                "three have a vote",
                () -> all().stream().allMatch(node -> count(node, "leader") + count(node, "follower") == 3));
    }

    private static String host(NodeProcess node) {
        return "127.0.0.1" + node.name.substring(1);
    }

    private static int count(NodeProcess node, String role) {
        int count = 0;
        for (JsonNode member : node.get("cluster").path("nodes")) {
            count += member.path("role").asText().equals(role) ? 1 : 0;
        }
        return count;
    }

    List<NodeProcess> all() {
        return List.copyOf(proxies.keySet());
    }

    List<NodeProcess> others(NodeProcess one) {
        return all().stream().filter(node -> node != one).toList();
    }

    FaultProxy proxy(NodeProcess node) {
        return Objects.requireNonNull(proxies.get(node));
    }

    /** Restarts a node that has exited, and does not wait for it. */
    NodeProcess start(NodeProcess node, String... more) throws IOException {
        List<String> options = new ArrayList<>(List.of("--set", "cluster.host=" + host(node)));
        options.addAll(List.of(more));
        return node.start(options.toArray(String[]::new));
    }

    /** Kills all nodes. */
    void end() throws InterruptedException {
        for (Map.Entry<NodeProcess, FaultProxy> node : proxies.entrySet()) {
            node.getKey().kill();
            node.getValue().close();
        }
    }
}
