package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An ordered ring of 48 quorum queues on four nodes and a router, each a process. Replay with {@code -Dseed}. */
@Tag("sweep")
class OrderedRingIT {
    private static final int CHANGES = 100;
    private static final int MESSAGES_PER_CHANGE = 500;
    private static final String RING = "rings/%2F/orders";
    private static final List<String> QUEUES =
            IntStream.range(0, 48).mapToObj(i -> "q" + i).toList();

    private final long seed = Long.getLong("seed", System.nanoTime());
    private final Random random = new Random(seed);
    private final List<NodeProcess> processes = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();

    @AfterEach
    void stop() throws InterruptedException {
        for (NodeProcess process : processes) {
            process.kill();
        }
        connections.forEach(Connection::abort);
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void noKeyIsOutOfOrderAfterAHundredChangesAndAKilledNode(@TempDir Path folder) throws Exception {
        System.out.println("seed " + seed);
        List<NodeProcess> nodes = startNodes(folder);
        declareRing(nodes);
        NodeProcess victim = nodes.remove(random.nextInt(nodes.size()));
        NodeProcess operator = nodes.get(0);
        NodeProcess router = new NodeProcess("router", folder);
        processes.add(router);
        router.startAsRouter(operator).awaitReady();
        for (NodeProcess process : List.of(nodes.get(1), nodes.get(2), router)) {
            process.awaitBindings("orders", QUEUES.size());
            connections.add(process.connect());
        }
        KeyOrderLoad load = new KeyOrderLoad(connections, "orders", QUEUES, seed);
        long firstEpoch = operator.get(RING).path("epoch").asLong();

        int[] weights = QUEUES.stream().mapToInt(queue -> 1).toArray();
        for (int change = 0; change < CHANGES; change++) {
            int queue = random.nextInt(weights.length);
            weights[queue] = (weights[queue] + 1 + random.nextInt(4)) % 5;
            CompletableFuture<Void> changed = setWeight(operator, QUEUES.get(queue), weights[queue]);
            if (change == CHANGES / 3) {
                victim.kill();
            } else if (change == 2 * CHANGES / 3) {
                victim.start();
            }
            for (int i = 0; i < MESSAGES_PER_CHANGE; i++) {
                load.step();
            }
            changed.join();
        }

        assertThat(load.finish()).as("seed %d", seed).isEmpty();
        assertThat(operator.get(RING).path("epoch").asLong()).isEqualTo(firstEpoch + CHANGES);
        NodeProcess.await(
                "no queue waits",
                () -> operator.get(RING).path("waiting_queues").asInt(-1) == 0);
    }

    private List<NodeProcess> startNodes(Path folder) throws IOException {
        NodeProcess.startThree(folder, processes);
        NodeProcess fourth = new NodeProcess("n4", folder);
        processes.add(fourth);
        fourth.join(processes.get(0)).awaitReady();
        return new ArrayList<>(processes);
    }

    /** Each node leads a quarter of the queues. */
    private static void declareRing(List<NodeProcess> nodes) throws Exception {
        for (int node = 0; node < nodes.size(); node++) {
            try (Connection connection = nodes.get(node).connect()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare(
                        "orders", "x-consistent-hash", true, false, Map.of("x-ordered", true, "x-ordered-timeout", 0));
                for (int i = node; i < QUEUES.size(); i += nodes.size()) {
                    channel.queueDeclare(
                            QUEUES.get(i),
                            true,
                            false,
                            false,
                            Map.of("x-queue-type", "quorum", "x-queue-leader-locator", "client-local"));
                    channel.queueBind(QUEUES.get(i), "orders", "1");
                }
            }
        }
    }

    /** Retries while the cluster elects a leader. */
    private static CompletableFuture<Void> setWeight(NodeProcess node, String queue, int weight) {
        String body = "{\"weights\": {\"" + queue + "\": " + weight + "}}";
        return CompletableFuture.runAsync(() ->
                NodeProcess.await(body, () -> node.status("PUT", RING + "/weights", body) == 200));
    }
}
