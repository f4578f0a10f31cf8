package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.app.RingWorker.Library;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Workers of three client libraries subscribe to all queues of a ring on three nodes, and the policy
 * {@code spread-consumers} shares the queues among them. They stay busy through a rolling deployment and the loss of a
 * node. Every message must be processed, and none before the previous one of its key.
 */
@Tag("slow")
class SpreadClientsIT {
    private static final String RING = "jobs";
    private static final String POLICY = """
            {"pattern": "^jobs$", "apply-to": "exchanges", "definition": {"spread-consumers": true}}""";
    private static final Pattern NODE_DOWN = Pattern.compile("Nodes down: \\[\\w");

    /** Three, four and six workers can share these queues equally. */
    private static final List<String> QUEUES =
            IntStream.rangeClosed(1, 12).mapToObj(number -> "jobs-" + number).toList();

    private static final int KEYS = 48;

    /** Each key has several unprocessed messages, so a queue that delivered to two workers would break their order. */
    private static final int IN_FLIGHT = 3 * KEYS;

    private static final int JOB_MILLIS = 10;

    /** The first worker, of Spring, is slower. So it has prefetched seconds of work when it cancels its consumers. */
    private static final int SLOW_JOB_MILLIS = 25;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<RingWorker> workers = new ArrayList<>();
    private ProcessingLog log;
    private Channel publishing;
    private int published;
    private int started;
    private long declaredDownAtStart;

    @AfterEach
    void stop() throws Exception {
        for (RingWorker worker : workers) {
            worker.stop();
        }
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    @Test
    void unchangedWorkersShareTheQueuesInOrderThroughARollingDeploymentAndAKilledNode(@TempDir Path folder)
            throws Exception {
        assumeTrue(Installed.has("pika", Installed.python(), "-c", "import pika"));
        assumeTrue(Installed.has(
                "amqplib", "node", "-e", "require('" + Installed.nodeModules().resolve("amqplib") + "')"));
        log = new ProcessingLog(folder.resolve("processed"));
        NodeProcess.startThree(folder, nodes);
        declareRing();
        declaredDownAtStart = timesDeclaredDown();
        try (Connection connection = survivor().connect()) {
            publishing = connection.createChannel();
            publishing.confirmSelect();

            switchThePolicyOn();
            deploy();
            killANode();

            NodeProcess.await("all messages are processed", () -> log.check().processed == published);
            publishing.waitForConfirmsOrDie();
        }
        System.out.printf("%d messages, %d redelivered, %d duplicates%n", published, log.redeliveries, log.duplicates);
    }

    /** Declares the queues through each node in turn, so that each node leads some. */
    private void declareRing() throws Exception {
        Map<String, Object> arguments = Map.of("x-queue-type", "quorum", "x-single-active-consumer", true);
        for (int i = 0; i < QUEUES.size(); i++) {
            try (Connection connection = nodes.get(i % nodes.size()).connect()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare(RING, "x-consistent-hash", true);
                channel.queueDeclare(QUEUES.get(i), true, false, false, arguments);
                channel.queueBind(QUEUES.get(i), RING, "1");
            }
        }
        nodes.forEach(node -> node.awaitBindings(RING, QUEUES.size()));
        for (String queue : QUEUES) {
            NodeProcess.await(
                    queue + " has three replicas",
                    () -> survivor().get("queues/%2F/" + queue).path("online").size() == 3);
        }
    }

    private void switchThePolicyOn() throws IOException {
        for (Library library : Library.values()) {
            start(library, started);
        }
        awaitUnderLoad("all workers have subscribed", () -> consumers().size() == workers.size() * QUEUES.size());
        NodeProcess.await(
                "the policy is set", () -> survivor().status("PUT", "policies/%2F/spread", POLICY) / 100 == 2);
        awaitHandOvers();
    }

    /** Replaces each worker with one on another node. The old one stops when the new one has its share. */
    private void deploy() throws Exception {
        for (Library library : Library.values()) {
            start(library, started + 1);
            awaitHandOvers();
            stopOldestWorker();
            awaitEveryKey();
        }
        awaitHandOvers();
    }

    /** The node leads a third of the queues, and has a worker of each library. They all connect to another node. */
    private void killANode() throws Exception {
        for (Library library : Library.values()) {
            start(library, 0);
        }
        awaitHandOvers();
        nodes.get(0).kill();
        awaitEveryKey();
        awaitUnderLoad("the shares are even again", this::sharesAreEven);
        awaitWorkOfAll();
    }

    private void start(Library library, int firstNode) throws IOException {
        List<NodeProcess> addresses = new ArrayList<>(nodes);
        Collections.rotate(addresses, -firstNode);
        int jobMillis = started == 0 ? SLOW_JOB_MILLIS : JOB_MILLIS;
        workers.add(new RingWorker(library, ++started, addresses, QUEUES, jobMillis, log));
    }

    private void stopOldestWorker() throws Exception {
        FutureTask<?> stopping = new FutureTask<>(() -> {
            workers.get(0).stop();
            return null;
        });
        new Thread(stopping, "stopping a worker").start();
        awaitUnderLoad("the oldest worker has stopped", stopping::isDone);
        stopping.get();
        workers.remove(0);
    }

    /** Waits until the shares are even, and fails if a message is redelivered meanwhile. */
    private void awaitHandOvers() {
        int repeated = log.redeliveries + log.duplicates;
        awaitUnderLoad("the shares are even", this::sharesAreEven);
        awaitWorkOfAll();
        awaitEveryKey();
        // On an overloaded machine, a node can miss its heartbeats, and the failover does redeliver messages.
        if (timesDeclaredDown() == declaredDownAtStart) {
            assertThat(log.redeliveries + log.duplicates)
                    .as("redeliveries and duplicates")
                    .isEqualTo(repeated);
        }
    }

    /** Waits until each key has had a new message processed, and so also those that a lost worker has returned. */
    private void awaitEveryKey() {
        int newest = published / KEYS + 1;
        awaitUnderLoad(
                "every key makes progress",
                () -> IntStream.range(0, KEYS).allMatch(key -> log.processedOf(key) > newest));
    }

    private void awaitWorkOfAll() {
        Map<String, Integer> before =
                workers.stream().collect(toMap(each -> each.name, each -> log.linesOf(each.name)));
        awaitUnderLoad(
                "every worker processes a message",
                () -> workers.stream().allMatch(each -> log.linesOf(each.name) > before.get(each.name)));
    }

    private boolean sharesAreEven() {
        Map<String, Integer> shares = new HashMap<>();
        for (JsonNode consumer : consumers()) {
            if (consumer.path("active").asBoolean()) {
                shares.merge(
                        consumer.path("channel_details")
                                .path("user_provided_name")
                                .asText(),
                        1,
                        Integer::sum);
            }
        }
        return shares.equals(
                workers.stream().collect(toMap(each -> each.name, each -> QUEUES.size() / workers.size())));
    }

    private JsonNode consumers() {
        return survivor().get("consumers");
    }

    private long timesDeclaredDown() {
        return nodes.stream()
                .flatMap(node -> NODE_DOWN.matcher(node.log()).results())
                .count();
    }

    private NodeProcess survivor() {
        return nodes.get(2);
    }

    private void awaitUnderLoad(String what, BooleanSupplier condition) {
        NodeProcess.await(what, () -> {
            for (int end = log.check().processed + IN_FLIGHT; published < end; published++) {
                publish(published % KEYS, published / KEYS);
            }
            return condition.getAsBoolean();
        });
    }

    private void publish(int key, int number) {
        byte[] body = (key + " " + number).getBytes(US_ASCII);
        try {
            publishing.basicPublish(RING, "key-" + key, MessageProperties.PERSISTENT_BASIC, body);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
