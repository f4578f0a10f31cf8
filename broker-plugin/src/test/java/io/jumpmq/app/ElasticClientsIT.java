package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.app.ElasticConsumer.Library;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Five client libraries share a replicated elastic queue on three nodes, and requeue 1 % of their deliveries. Each
 * round scales from 4 consumers to 24, kills the queue's leader, and kills or stops consumers until 4 are left. Every
 * message must be processed, and none may be delivered before the previous one of its key has been processed.
 *
 * <p>{@code -Delastic.rounds} sets the number of rounds; {@code -Delastic.seed} replays the choices, but not the
 * timing.
 */
@Tag("slow")
class ElasticClientsIT {
    private static final String QUEUE = "orders";
    private static final List<Library> LIBRARIES = List.of(Library.values());
    private static final int FEWEST = 4;
    private static final int MOST = 24;
    private static final int KEYS = 300;
    private static final int BURST = 4;
    private static final int BATCH = 160;
    private static final long CONFIRM_MILLIS = 120_000;

    private final long seed = Long.getLong("elastic.seed", System.nanoTime());
    private final SplittableRandom random = new SplittableRandom(seed);
    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<ElasticConsumer> consumers = new ArrayList<>();
    private final int[] publishedByKey = new int[KEYS];
    private ProcessingLog log;
    private Channel publishing;
    private int published;
    private int started;

    @AfterEach
    void stop() throws Exception {
        for (NodeProcess node : nodes) {
            node.kill();
        }
        for (ElasticConsumer consumer : consumers) {
            consumer.kill();
        }
    }

    @Test
    void nothingIsLostAndEveryKeyStaysInOrder(@TempDir Path folder) throws Exception {
        assumeTrue(Installed.has("pika and Qpid Proton", Installed.python(), "-c", "import pika, proton"));
        assumeTrue(Installed.has(
                "amqplib", "node", "-e", "require('" + Installed.nodeModules().resolve("amqplib") + "')"));
        System.out.println("-Delastic.seed=" + seed);
        log = new ProcessingLog(folder.resolve("processed"));
        NodeProcess.startThree(folder, nodes);
        try (Connection connection = nodes.get(2).connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(QUEUE, true, false, false, Map.of("x-queue-type", "quorum", "x-elastic", true));
            channel.queueBind(QUEUE, "amq.fanout", "");
        }
        nodes.forEach(node -> node.awaitBindings("amq.fanout", 1));
        for (int left = Integer.getInteger("elastic.rounds", 1); left > 0; left--) {
            NodeProcess killed = round();
            if (left > 1) {
                killed.start().awaitReady();
            }
        }
        System.out.printf(
                "%d messages, %d consumers, %d nacks, %d duplicates%n", published, started, log.nacks, log.duplicates);
        assertThat(log.nacks).isPositive();
    }

    /** Runs one round, and returns the node that was killed. */
    private NodeProcess round() throws Exception {
        NodeProcess leader = awaitLeader();
        List<NodeProcess> survivors =
                nodes.stream().filter(node -> node != leader).toList();
        try (Connection connection = survivors.get(0).connect()) {
            publishing = connection.createChannel();
            publishing.confirmSelect();
            scaleUp();

            publish(4 * BATCH);
            leader.kill();
            publish(BATCH);
            for (ElasticConsumer consumer : List.copyOf(consumers)) {
                if (consumer.node == leader) {
                    consumers.remove(consumer);
                    consumer.kill();
                }
            }
            awaitBacklog(0);

            scaleDown();
            publishing.waitForConfirmsOrDie(CONFIRM_MILLIS);
            awaitBacklog(0);
        }
        return leader;
    }

    private NodeProcess awaitLeader() {
        String path = "queues/%2F/" + QUEUE;
        NodeProcess.await(
                "three replicas are online",
                () -> nodes.get(0).get(path).path("online").size() == 3);
        String name = nodes.get(0).get(path).path("leader").asText();
        return nodes.stream().filter(node -> node.name.equals(name)).findFirst().orElseThrow();
    }

    /** Adds consumers. Consecutive ones differ in library and node, so that each library is on each node. */
    private void scaleUp() throws Exception {
        while (consumers.size() < MOST) {
            for (int joined = 0; joined < FEWEST; joined++, started++) {
                Library library = LIBRARIES.get(started % LIBRARIES.size());
                consumers.add(new ElasticConsumer(library, started, nodes.get(started % nodes.size()), QUEUE, log));
            }
            NodeProcess.await("every consumer gets a message", () -> {
                if (published - log.check().processed < BATCH) {
                    publish(BATCH / 4);
                }
                return consumers.stream().allMatch(consumer -> log.hasLinesOf(consumer.name));
            });
        }
    }

    private void scaleDown() throws Exception {
        while (consumers.size() > FEWEST) {
            publish(BATCH);
            ElasticConsumer consumer = consumers.remove(random.nextInt(consumers.size()));
            if (random.nextBoolean()) {
                consumer.kill();
            } else {
                consumer.stop();
            }
            awaitBacklog(BATCH);
        }
    }

    private void awaitBacklog(int messages) {
        NodeProcess.await(
                "at most " + messages + " of " + published + " messages are unprocessed",
                () -> published - log.check().processed <= messages);
    }

    /** Publishes several messages in a row for each key, which a plain queue would reorder. */
    private void publish(int count) {
        for (int sent = 0; sent < count; sent += BURST) {
            int key = random.nextInt(KEYS);
            for (int i = 0; i < BURST; i++) {
                byte[] body = (key + " " + publishedByKey[key]++).getBytes(US_ASCII);
                try {
                    publishing.basicPublish("amq.fanout", "order-" + key, MessageProperties.PERSISTENT_BASIC, body);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                published++;
            }
        }
    }
}
