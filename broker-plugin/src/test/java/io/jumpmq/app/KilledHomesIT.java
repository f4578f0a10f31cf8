package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The nodes that lead queues are killed, suspended or reached over slow links, while RabbitMQ's Java client and pika
 * publish and consume on every node.
 *
 * <p>{@code -Dhomes.kills=…} sets the number of kills, and {@code -Dhomes.seed=…} chooses other ones.
 */
@Tag("sweep")
class KilledHomesIT {
    private static final int KILLS = Integer.getInteger("homes.kills", 4);
    private static final long SEED = Long.getLong("homes.seed", 20_261_219);
    private static final int MAX_MILLIS_BETWEEN = 200;
    private static final int QUEUES = 6;

    /** How long a node is suspended: longer than a link takes to declare a silent node lost. */
    private static final int STANDSTILL_SECONDS = 8;

    @TempDir
    private Path folder = Path.of("");

    private final SplittableRandom random = new SplittableRandom(SEED);
    private ThreeNodes cluster;
    private ClusterTraffic load;

    /** Null if pika is not installed. */
    private @Nullable PikaLoad pika;

    @BeforeEach
    void start() throws Exception {
        cluster = new ThreeNodes(folder);
        List<String> queues = new ArrayList<>();
        for (int i = 0; i < QUEUES; i++) {
            try (Connection connection = cluster.all().get(i / 2).connect()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare("orders", "x-consistent-hash", true);
                channel.queueDeclare("q" + i, true, false, false, Map.of());
                channel.queueBind("q" + i, "orders", "10");
            }
            queues.add("q" + i);
        }
        load = new ClusterTraffic(cluster.all(), "orders", queues);
        if (Installed.has("pika (python3-pika)", Installed.python(), "-c", "import pika")) {
            pika = new PikaLoad(cluster.all(), "classic");
        }
    }

    @AfterEach
    void end() throws Exception {
        if (pika != null) {
            pika.close();
        }
        cluster.end();
    }

    private void awaitProgress() throws Exception {
        load.awaitProgress();
        if (pika != null) {
            pika.awaitProgress();
        }
    }

    private void check() throws Exception {
        load.check();
        if (pika != null) {
            pika.check();
        }
    }

    private NodeProcess any() {
        return cluster.all().get(random.nextInt(3));
    }

    private void kill(int times) throws Exception {
        for (int i = 1; i <= times; i++) {
            awaitProgress();
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_MILLIS_BETWEEN));
            NodeProcess home = any();
            home.kill();
            long since = System.nanoTime();
            cluster.start(home).awaitReady();
            System.out.printf(
                    "Kill %d of %d: %s is back after %,d ms%n",
                    i, times, home.name, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since));
        }
        awaitProgress();
    }

    @Test
    void noConfirmedMessageIsLostWhenAQueuesNodeIsKilled() throws Exception {
        kill(KILLS);
        check();
    }

    @Test
    void noConfirmedMessageIsLostWhenAQueuesNodeIsSuspended() throws Exception {
        for (NodeProcess home : cluster.all()) {
            awaitProgress();
            home.signal("STOP");
            TimeUnit.SECONDS.sleep(STANDSTILL_SECONDS);
            home.signal("CONT");
        }
        awaitProgress();
        check();
    }

    /** The links have a delay of 50 ms each way, and retransmit one packet in a hundred. */
    @Test
    @Tag("long")
    void nothingConfirmedIsLostOverSlowLinks() throws Exception {
        cluster.all().forEach(node -> cluster.proxy(node).slow(50, 1));
        kill(2);
        check();
    }
}
