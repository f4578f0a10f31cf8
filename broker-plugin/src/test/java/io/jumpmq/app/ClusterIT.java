package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster of three processes. All nodes send each key to the same queue, whichever nodes are killed, stopped or
 * restarted.
 */
@Tag("slow")
class ClusterIT {
    private static final int KEYS = 100_000;

    private static final int QUEUES = 12;
    private static final String RING = "rings/%2F/orders";

    /**
     * The time within which a node without a quorum must refuse changes. It is longer than an election, and far shorter
     * than a request's timeout.
     */
    private static final long AT_ONCE_MILLIS = 8_000;

    /** Each test starts with all three nodes running, and must leave them running. */
    private static final List<NodeProcess> NODES = new ArrayList<>();

    private static final Map<String, NodeProcess> HOMES = new HashMap<>();

    private static int bound;

    @TempDir
    private static Path folder = Path.of("");

    @BeforeAll
    static void startThree() throws Exception {
        NodeProcess.startThree(folder, NODES);
    }

    @AfterAll
    static void end() throws Exception {
        for (NodeProcess node : NODES) {
            node.kill();
        }
    }

    private static NodeProcess leader() {
        List<NodeProcess> found = new ArrayList<>();
        NodeProcess.await("somebody leads", () -> {
            for (NodeProcess node : NODES) {
                for (JsonNode member : node.get("cluster").path("nodes")) {
                    if (member.path("role").asText().equals("leader")
                            && member.path("reachable").asBoolean()
                            && member.path("name").asText().equals(node.name)) {
                        found.add(node);
                        return true;
                    }
                }
            }
            return false;
        });
        return found.get(0);
    }

    /** Declares a queue at one node, and binds it at another. */
    private static void bind(NodeProcess declaring, NodeProcess binding) throws Exception {
        String queue = "q" + bound;
        try (Connection connection = declaring.connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("orders", "x-consistent-hash", true);
            channel.queueDeclare(queue, true, false, false, Map.of());
        }
        try (Connection connection = binding.connect()) {
            connection.createChannel().queueBind(queue, "orders", Integer.toString(1 + bound % 3));
        }
        HOMES.put(queue, declaring);
        bound++;
    }

    /** The queue of each key, according to a node's copy of the ring. */
    private static String[] placement(NodeProcess node) {
        JsonNode ring = node.get(RING);
        List<String> buckets = new ArrayList<>();
        for (JsonNode run : ring.path("buckets")) {
            String queue = ring.path("destinations")
                    .path(run.path(0).asInt())
                    .path("destination")
                    .asText();
            for (int i = 0; i < run.path(1).asInt(); i++) {
                buckets.add(queue);
            }
        }
        assertThat(buckets).as(node.name).isNotEmpty();
        HashAlgorithm algorithm = HashAlgorithm.JUMP;
        String[] placement = new String[KEYS];
        for (int i = 0; i < KEYS; i++) {
            long hash = algorithm.hash(RoutedKeys.key(i).getBytes(UTF_8));
            placement[i] = buckets.get(algorithm.bucket(hash, buckets.size()));
        }
        return placement;
    }

    /** Waits until these nodes agree on the ring, and returns the queue of each key. */
    private static String[] agreed(List<NodeProcess> alive) {
        for (NodeProcess node : alive) {
            NodeProcess.await(node.name + " sees one ring", () -> {
                JsonNode views = node.get(RING + "/nodes").path("nodes");
                List<String> digests = new ArrayList<>();
                views.forEach(view -> digests.add(
                        view.path("epoch") + " " + view.path("digest").asText()));
                digests.removeIf(digest -> digest.startsWith("null"));
                return digests.size() == alive.size()
                        && digests.stream().distinct().count() == 1;
            });
        }
        String[] first = placement(alive.get(0));
        for (NodeProcess node : alive) {
            assertThat(placement(node)).as(node.name).isEqualTo(first);
        }
        return first;
    }

    private static List<NodeProcess> others(NodeProcess one) {
        return NODES.stream().filter(node -> node != one).toList();
    }

    private static void assertLand(RoutedKeys keys) throws Exception {
        for (NodeProcess node : NODES) {
            keys.assertLand(node, Set.of());
        }
    }

    /**
     * Runs {@code event}, which disrupts the {@code affected} node. Meanwhile it publishes the keys through each other
     * node, and checks that they reach the expected queues.
     */
    private static void assertLandDuring(RoutedKeys keys, NodeProcess affected, Callable<?> event) throws Exception {
        Set<String> down = new HashSet<>(HOMES.keySet());
        down.removeIf(queue -> HOMES.get(queue) != affected);
        FutureTask<?> happening = new FutureTask<>(event);
        new Thread(happening).start();
        try {
            for (NodeProcess node : others(affected)) {
                keys.assertLand(node, down);
            }
        } finally {
            happening.get();
        }
    }

    @Test
    @Tag("sweep")
    void allNodesSendEachKeyToTheSameQueueWhileNodesAreKilledAddedAndRestarted() throws Exception {
        for (int i = 0; i < QUEUES; i++) {
            bind(NODES.get(i % 3), NODES.get((i + 1) % 3));
        }
        String[] before = agreed(NODES);
        try (CatalogHistory history = new CatalogHistory(NODES)) {
            String[] after = killLeaderAndBind(new RoutedKeys("orders", before));
            assertThat(after).as("one more queue has some of the keys").isNotEqualTo(before);
            RoutedKeys keys = new RoutedKeys("orders", after);
            assertLand(keys);
            joinAndLeave(keys);
            for (NodeProcess node : NODES) {
                assertLandDuring(keys, node, () -> {
                    node.stop();
                    return node.start().awaitReady();
                });
            }
            assertThat(agreed(NODES)).as("after a rolling restart").isEqualTo(after);
            assertLand(keys);
            history.check();
        }
    }

    private static void awaitMembers(int count) {
        NodeProcess.await(
                count + " are members",
                () -> NODES.get(0).get("cluster").path("nodes").size() == count);
    }

    private static void joinAndLeave(RoutedKeys keys) throws Exception {
        NodeProcess fourth = new NodeProcess("n4", folder);
        NODES.add(fourth);
        try {
            fourth.join(NODES.get(0));
            awaitMembers(4);
            assertLandDuring(keys, fourth, fourth::awaitReady);
            assertLand(keys);
            assertLandDuring(keys, fourth, () -> {
                assertThat(fourth.status("DELETE", "cluster/nodes/n4", null)).isBetween(200, 204);
                awaitMembers(3);
                return fourth;
            });
        } finally {
            fourth.kill();
            NODES.remove(fourth);
        }
        assertLand(keys);
    }

    /**
     * Kills the catalog leader, binds another queue to the ring, and restarts the killed node. Returns the new queue of
     * each key.
     */
    private static String[] killLeaderAndBind(RoutedKeys keys) throws Exception {
        assertLand(keys);
        NodeProcess killed = leader();
        List<NodeProcess> others = others(killed);
        long since = System.nanoTime();
        assertLandDuring(keys, killed, () -> {
            killed.kill();
            return killed;
        });
        NodeProcess.await("a bind without the old leader", () -> {
            try {
                bind(others.get(0), others.get(1));
                return true;
            } catch (Exception e) {
                return false;
            }
        });
        System.out.printf(
                "Leader killed; all keys routed and next successful bind after %d ms%n",
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since));
        String[] without = agreed(others);
        killed.start().awaitReady();
        assertThat(agreed(NODES)).as("back").isEqualTo(without);
        return without;
    }

    @Test
    @ExpectedLog(ExpectedLog.STORE_FAILURE)
    void aCatalogLeaderWhoseFlushFailsExitsAndRejoinsAfterARestart() throws Exception {
        assumeTrue(Installed.has("strace", "strace", "-V"), "not installed: strace");
        bind(NODES.get(0), NODES.get(1));
        NodeProcess failing = leader();
        Process tracer = failFlushes(failing);
        try {
            AtomicInteger changes = new AtomicInteger();
            NodeProcess.await("it ends", () -> {
                failing.status("PUT", "global-parameters/p", "{\"value\":" + changes.incrementAndGet() + "}");
                return !tracer.isAlive();
            });
        } finally {
            tracer.destroy();
        }
        assumeTrue(
                Installed.has("strace so that it may attach to a process", tracer.exitValue() == 0),
                "strace may not attach");
        assertThat(failing.awaitEnd()).as(failing.log()).isNotZero();
        assertThat(failing.log()).containsPattern("consensus/.*flushed");
        failing.start().awaitReady();
        NodeProcess.await(
                "it takes part", () -> failing.get("cluster").path("quorum").asBoolean());
        bind(failing, failing);
        agreed(NODES);
    }

    /** Makes every flush of a node's consensus log fail, until the node has exited. */
    private static Process failFlushes(NodeProcess node) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("strace", "-f", "-p", node.pid(), "-e", "trace=fdatasync", "-e", "inject=fdatasync:error=EIO"));
        try (Stream<Path> files = Files.list(node.directory().resolve("consensus"))) {
            files.forEach(file -> command.addAll(List.of("-P", file.toString())));
        }
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    @Test
    @Tag("timed")
    void aMinorityRefusesChangesAtOnceAndTheClusterRecoversFromAKillOfAllNodes() throws Exception {
        bind(NODES.get(0), NODES.get(1));
        bind(NODES.get(1), NODES.get(2));
        String[] before = agreed(NODES);
        NodeProcess left = NODES.get(2);
        publishDelayed(NODES.get(0));
        NODES.get(0).kill();
        NODES.get(1).kill();
        NodeProcess.await(
                "it notices", () -> !left.get("cluster").path("quorum").asBoolean(true));
        long since = System.nanoTime();
        try (Connection connection = left.connect()) {
            Channel channel = connection.createChannel();
            assertThatThrownBy(() -> channel.queueDeclare("refused", true, false, false, Map.of()))
                    .isInstanceOf(IOException.class)
                    .rootCause()
                    .hasMessageContaining("cluster metadata cannot be changed now");
        }
        assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since)).isLessThan(AT_ONCE_MILLIS);
        assertThat(placement(left)).as("it routes as before").isEqualTo(before);

        left.kill();
        left.start("--set", "cluster.minority=pause").awaitReady();
        assertThatThrownBy(left::connect).as("it serves nobody").isInstanceOf(IOException.class);

        NODES.get(0).start();
        NODES.get(1).start();
        NODES.forEach(NodeProcess::awaitReady);
        NodeProcess.await("it serves again", () -> {
            try {
                left.connect().close();
                return true;
            } catch (Exception e) {
                return false;
            }
        });
        assertThat(agreed(NODES)).as("after all were killed").isEqualTo(before);
        bind(NODES.get(2), NODES.get(0));
        agreed(NODES);
        assertDelayedSurvived(left);
    }

    /** Publishes one message that becomes due while the nodes are down, and one that stays pending. */
    private static void publishDelayed(NodeProcess node) throws Exception {
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
            channel.queueDeclare("due", true, false, false, Map.of("x-queue-type", "quorum"));
            channel.queueBind("due", "later", "");
            channel.confirmSelect();
            for (int delay : List.of(3_600_000, 2_000)) {
                channel.basicPublish(
                        "later",
                        "",
                        new AMQP.BasicProperties.Builder()
                                .headers(Map.of("x-delay", delay))
                                .build(),
                        new byte[0]);
            }
            channel.waitForConfirmsOrDie();
        }
    }

    private static void assertDelayedSurvived(NodeProcess node) throws Exception {
        NodeProcess.await(
                "one message is pending, and the other has arrived",
                () -> node.get("exchanges/%2F/later").path("messages_delayed").asInt() == 1
                        && node.get("queues/%2F/due").path("messages").asInt() > 0);
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDelete("later");
            channel.queueDelete("due");
        }
    }
}
