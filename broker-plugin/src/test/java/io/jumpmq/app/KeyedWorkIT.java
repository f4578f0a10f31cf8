package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.AmqpException;
import org.springframework.amqp.rabbit.connection.AbstractConnectionFactory.AddressShuffleMode;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ChannelProxy;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/**
 * Spring and pika clients share an elastic quorum queue on three nodes. For a minute 1 % of the keys fail, and halfway
 * through the leader is killed, with the publishers' connections.
 *
 * <p>Spring publishes the even keys and pika the odd ones, in batches. Each resends a batch that failed, and also the
 * confirmed batch before it. A failover may deliver a message again, so a second queue, which has no consumer until the
 * end, shows exactly what was stored.
 */
@Tag("sweep")
class KeyedWorkIT {
    private static final int KEYS = 400;
    private static final int FAILING_KEYS = KEYS / 100;
    private static final int BATCH = 20;
    private static final int MAX_FAILED_BATCHES = 100;
    private static final long HALF_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long CONFIRM_MILLIS = 120_000;
    private static final List<String> QUEUES = List.of("orders", "audit");
    private static final Map<String, Object> ARGUMENTS = Map.of(
            "x-queue-type",
            "quorum",
            "x-elastic",
            true,
            "x-elastic-buckets",
            32,
            "x-deduplication-window",
            "3600000",
            "x-delayed-retry-type",
            "all",
            "x-delayed-retry-min",
            200,
            "x-delayed-retry-max",
            3_000,
            "x-delayed-retry-multiplier",
            2);

    @TempDir
    Path folder;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<AutoCloseable> clients = new ArrayList<>();
    private ProcessingLog log;

    /** While this file exists, the keys fail and the publishers run. */
    private Path failing;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable client : clients) {
            client.close();
        }
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    @Test
    void nothingIsLostOrStoredTwiceAndEveryKeyFinishesInOrder() throws Exception {
        assumeTrue(Installed.has("pika", Installed.python(), "-c", "import pika"));
        log = new ProcessingLog(folder.resolve("processed"));
        failing = Files.createFile(folder.resolve("failing"));
        startCluster();
        for (List<NodeProcess> addresses : List.of(nodes, nodes.subList(2, 3))) {
            consumeWithSpring(addresses);
            startPika("consume", addresses);
        }
        Process pika = startPika("publish", nodes);
        RabbitTemplate template = new RabbitTemplate(factory(nodes));
        CompletableFuture<Integer> spring = CompletableFuture.supplyAsync(() -> publish(template));

        runHalf(spring);
        nodes.get(0).kill();
        runHalf(spring);
        assertThat(IntStream.range(0, FAILING_KEYS).map(log::processedOf)).containsOnly(0);
        Files.delete(failing);

        assertThat(pika.waitFor(CONFIRM_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        int published = spring.get(CONFIRM_MILLIS, TimeUnit.MILLISECONDS)
                + Integer.parseInt(pika.inputReader(US_ASCII).readLine());
        NodeProcess.await("all messages are processed", () -> log.check().processed == published);
        assertThat(Files.readAllLines(log.file)).noneMatch(line -> line.endsWith("confirmed"));
        assertThat(log.hasLinesOf("spring") && log.hasLinesOf("pika")).isTrue();
        assertThat(log.nacks).isGreaterThan(2 * FAILING_KEYS);
        assertStoredOnce(published);
        System.out.printf(
                "%d messages, %d failed attempts, %d delivered again; the second leader: %s%n",
                published, log.nacks, log.duplicates, document("orders").path("deduplication"));
    }

    private void startCluster() throws Exception {
        NodeProcess.startThree(folder, nodes);
        try (Connection connection = nodes.get(0).connect()) {
            Channel channel = connection.createChannel();
            for (String queue : QUEUES) {
                channel.queueDeclare(queue, true, false, false, ARGUMENTS);
                channel.queueBind(queue, "amq.fanout", "");
                NodeProcess.await(
                        "three replicas", () -> document(queue).path("in_sync").size() == 3);
                assertThat(document(queue).path("leader").asText()).isEqualTo(nodes.get(0).name);
            }
        }
    }

    private JsonNode document(String queue) {
        return nodes.get(1).get("queues/%2F/" + queue);
    }

    /**
     * Waits for half of the test's duration, and then until every key that does not fail has made progress. That
     * includes the keys, about one in eight, that share their bucket with a failing key.
     */
    private void runHalf(CompletableFuture<?> publisher) {
        long start = System.nanoTime();
        int[] before = IntStream.range(0, KEYS).map(log.check()::processedOf).toArray();
        NodeProcess.await("half of the run", () -> System.nanoTime() - start >= HALF_NANOS);
        NodeProcess.await("all healthy keys advance", () -> {
            publisher.getNow(null); // Throws if the publisher has failed.
            log.check();
            return IntStream.range(FAILING_KEYS, KEYS).allMatch(key -> log.processedOf(key) > before[key]);
        });
    }

    private void assertStoredOnce(int published) throws Exception {
        ProcessingLog audit = new ProcessingLog(folder.resolve("audit"));
        try (Connection connection = nodes.get(1).connect()) {
            Channel channel = connection.createChannel();
            assertThat(channel.messageCount("audit")).isEqualTo(published);
            channel.basicConsume("audit", true, (tag, one) -> audit.process("audit", one.getBody(), true), tag -> {});
            NodeProcess.await("the audit", () -> audit.check().processed == published);
        }
    }

    private Process startPika(String role, List<NodeProcess> addresses) throws IOException {
        List<String> command = new ArrayList<>(List.of(Installed.python(), "src/test/resources/clients/keyed_work.py"));
        command.addAll(List.of(role, folder.toString(), Integer.toString(KEYS)));
        addresses.forEach(node -> command.add(Integer.toString(node.amqpPort())));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        clients.add(() -> process.destroyForcibly().waitFor());
        return process;
    }

    private CachingConnectionFactory factory(List<NodeProcess> addresses) {
        CachingConnectionFactory factory = new CachingConnectionFactory("127.0.0.1");
        factory.setAddresses(
                addresses.stream().map(node -> "127.0.0.1:" + node.amqpPort()).collect(Collectors.joining(",")));
        factory.setAddressShuffleMode(AddressShuffleMode.NONE);
        clients.add(factory::destroy);
        return factory;
    }

    private void consumeWithSpring(List<NodeProcess> addresses) {
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(factory(addresses));
        container.setQueueNames("orders");
        container.setErrorHandler(expected -> {});
        container.setMessageListener(message -> {
            int key = Integer.parseInt(new String(message.getBody(), US_ASCII).split(" ", -1)[0]);
            if (!log.process("spring", message.getBody(), key >= FAILING_KEYS || !Files.exists(failing))) {
                throw new IllegalStateException("key " + key + " fails");
            }
        });
        container.afterPropertiesSet();
        container.start();
        clients.add(0, container::stop);
    }

    /** Runs the Spring publisher, and returns the number of distinct messages that it sent. */
    private int publish(RabbitTemplate template) {
        int batch = 0;
        for (int failures = 0; Files.exists(failing); ) {
            try {
                sendAndConfirm(template, batch);
                batch++;
            } catch (AmqpException e) {
                assertThat(++failures).as(e.toString()).isLessThan(MAX_FAILED_BATCHES);
            }
        }
        return batch * BATCH;
    }

    private static void sendAndConfirm(RabbitTemplate template, int batch) {
        template.execute(proxy -> {
            // Bypass Spring's channel proxy, which would reconnect within a batch and forget the unconfirmed messages.
            Channel channel = ((ChannelProxy) proxy).getTargetChannel();
            channel.confirmSelect();
            for (int index = Math.max(0, batch - 1) * BATCH; index < (batch + 1) * BATCH; index++) {
                send(channel, index, index < batch * BATCH ? "confirmed" : "new");
            }
            channel.waitForConfirmsOrDie(CONFIRM_MILLIS);
            return null;
        });
    }

    private static void send(Channel channel, int index, String copy) throws IOException {
        int key = 2 * index % KEYS;
        String id = key + " " + 2 * index / KEYS;
        AMQP.BasicProperties properties =
                new AMQP.BasicProperties.Builder().deliveryMode(2).messageId(id).build();
        channel.basicPublish("amq.fanout", "order-" + key, properties, (id + " " + copy).getBytes(US_ASCII));
    }
}
