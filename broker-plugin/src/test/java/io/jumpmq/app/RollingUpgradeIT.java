package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three nodes and a router of the previous release one by one, under load. The router comes last, so that it
 * meets nodes of both versions. {@code -Dupgrade.from} names that release's launcher; {@code .ci/run upgrade} builds
 * it.
 */
@EnabledIfSystemProperty(named = "upgrade.from", matches = ".+")
class RollingUpgradeIT {
    /** The API path of a ring without traffic, whose weights the test changes after each step of the upgrade. */
    private static final String CHANGING = "rings/%2F/changing";

    private static final String ELASTIC = "{\"arguments\": {\"x-queue-type\": \"elastic\"}, \"durable\": true}";
    private static final String WITH_TENANTS =
            "{\"arguments\": {\"x-elastic\": true, \"x-tenant-word\": 1}, \"durable\": true}";
    private static final String RELEASE = "1.1.0";
    private static final int KEYS = 20;

    private final Path release = Path.of(System.getProperty("upgrade.from")).toAbsolutePath();
    private final List<NodeProcess> processes = new ArrayList<>();
    private int changes;

    /** The changing ring's digest after its last change. No upgrade of a node or router may alter it. */
    private String digest = "";

    @AfterEach
    void stop() throws InterruptedException {
        for (NodeProcess process : processes) {
            process.kill();
        }
    }

    @Test
    void noConfirmedMessageIsLostAndAllNodesRouteAlike(@TempDir Path folder) throws Exception {
        ServerJar.prepareArchive(); // Prepares this build's jar now, so that no node is down while that happens.
        NodeProcess.startThree(folder, processes, release);
        List<NodeProcess> nodes = List.copyOf(processes);
        String version = nodes.get(0).get("overview").path("product_version").asText();
        assertThat(version).isEqualTo(RELEASE);
        List<String> quorum = declareRing("quorum", "quorum", nodes);
        List<String> classic = declareRing("classic", "classic", nodes);
        declareRing("changing", "classic", nodes);
        digest = nodes.get(0).get(CHANGING).path("digest").asText();
        NodeProcess router = new NodeProcess("router", folder).use(release);
        processes.add(router);
        router.startAsRouter(nodes.get(0)).awaitReady();
        List<ClusterTraffic> loads = List.of(
                new ClusterTraffic(processes, "quorum", quorum, true),
                new ClusterTraffic(processes, "classic", classic));

        for (NodeProcess node : nodes) {
            awaitService(node, loads);
            node.stop();
            node.use(null).start().awaitReady();
            if (node.equals(nodes.get(0))) {

                assertPausesWork(node, nodes.get(1));
                assertPausesWork(nodes.get(1), node);
            }
        }
        awaitService(nodes.get(0), loads);
        router.stop();
        router.use(null).startAsRouter(nodes.get(0)).awaitReady();
        awaitService(router, loads);

        NodeProcess.await(
                "the upgrade is complete", () -> nodes.get(0).status("PUT", "queues/%2F/elastic", ELASTIC) / 100 == 2);
        for (ClusterTraffic load : loads) {
            load.check();
        }
    }

    /** Pauses and resumes a queue and one of its tenants through a node whose version differs from the leader's. */
    private static void assertPausesWork(NodeProcess through, NodeProcess leader) {
        String queue = "queues/%2F/tenants-of-" + leader.name;
        String tenant = "{\"tenant\": \"acme\"}";
        NodeProcess.await(queue + " is declared", () -> leader.status("PUT", queue, WITH_TENANTS) / 100 == 2);
        NodeProcess.await(queue + " answers", () -> through.status("GET", queue + "/tenants", null) == 200);
        assertThat(through.get(queue).path("node").asText()).isEqualTo(leader.name);

        assertThat(through.status("PUT", queue + "/pause", "{}")).isEqualTo(204);
        assertThat(through.status("PUT", queue + "/resume", "{}")).isEqualTo(204);
        assertThat(through.status("POST", queue + "/tenants/pause", tenant)).isEqualTo(204);
        assertThat(leader.get(queue + "/tenants").findValuesAsText("tenant")).containsExactly("acme");
        assertThat(through.status("POST", queue + "/tenants/resume", tenant)).isEqualTo(200);
        assertThat(leader.get(queue + "/tenants").required("tenants")).isEmpty();
    }

    /**
     * Declares a ring with one queue for each node and one for the router. Each queue is led by a node other than the
     * one through which it is consumed.
     */
    private static List<String> declareRing(String ring, String type, List<NodeProcess> nodes) throws Exception {
        List<String> queues =
                IntStream.rangeClosed(0, nodes.size()).mapToObj(i -> ring + i).toList();
        for (int i = 0; i < queues.size(); i++) {
            try (Connection connection = nodes.get((i + 1) % nodes.size()).connect()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare(ring, "x-consistent-hash", true, false, Map.of("x-ordered", true));
                channel.queueDeclare(
                        queues.get(i),
                        true,
                        false,
                        false,
                        Map.of("x-queue-type", type, "x-queue-leader-locator", "client-local"));
                channel.queueBind(queues.get(i), ring, "10");
            }
        }
        return queues;
    }

    /**
     * Waits until all clients make progress and no node is quorum-critical. Then it changes a ring's weights through
     * one node, and waits until all nodes and the router have the same ring.
     */
    private void awaitService(NodeProcess through, List<ClusterTraffic> loads) {
        loads.forEach(ClusterTraffic::awaitProgress);
        for (NodeProcess node : processes.subList(0, 3)) {
            NodeProcess.await(
                    node.name + " may stop",
                    () -> node.status("GET", "health/checks/node-is-quorum-critical", null) == 200);
        }
        String before = through.get(CHANGING).path("digest").asText();
        assertThat(before).isEqualTo(digest);
        String weights = "{\"weights\": {\"changing0\": " + (20 + ++changes * 7) + "}}";
        NodeProcess.await(weights, () -> through.status("PUT", CHANGING + "/weights", weights) == 200);
        digest = through.get(CHANGING).path("digest").asText();
        assertThat(digest).isNotEmpty().isNotEqualTo(before);
        List<JsonNode> expected = destinations(through);
        for (NodeProcess process : processes) {
            NodeProcess.await(
                    process.name + " has the changed ring",
                    () -> process.get(CHANGING).path("digest").asText().equals(digest));
            assertThat(destinations(process)).as(process.name).isEqualTo(expected);
        }
    }

    private static List<JsonNode> destinations(NodeProcess process) {
        return IntStream.range(0, KEYS)
                .mapToObj(key -> process.get(CHANGING + "/locate?key=" + key).required("destination"))
                .toList();
    }
}
