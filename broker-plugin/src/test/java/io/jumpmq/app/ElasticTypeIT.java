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
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/**
 * A queue declared with {@code x-queue-type=elastic} and nothing else, on three nodes, with Spring and pika consumers
 * on their default settings. One consumer is slow, one key is hot and one fails. Then the consumers are deployed one by
 * one, and the leader is killed. No operator acts.
 */
@Tag("sweep")
class ElasticTypeIT {
    private static final long SEED = Long.getLong("seed", 1);

    /** The number of keys. The pika script lets key 0 fail. */
    private static final int KEYS = 100;

    private static final int FAILING_KEY = 0;
    private static final int HOT_KEY = 1;
    private static final int BATCH = 10;
    private static final long BATCH_MILLIS = 100;

    /**
     * The slow consumer's time per message. It processes five messages a second, while over twenty a second arrive for
     * its keys.
     */
    private static final long SLOW_MILLIS = 200;

    @TempDir
    Path folder;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<AutoCloseable> consumers = new ArrayList<>();
    private final ScheduledExecutorService publisher = Executors.newSingleThreadScheduledExecutor();
    private final SplittableRandom random = new SplittableRandom(SEED);
    private final int[] nextOfKey = new int[KEYS];
    private final AtomicInteger confirmed = new AtomicInteger();
    private Future<?> publishing;
    private ProcessingLog log;
    private Path failing;

    @AfterEach
    void stop() throws Exception {
        publisher.shutdownNow();
        for (AutoCloseable consumer : consumers) {
            consumer.close();
        }
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    @Test
    void nothingIsLostAndNoKeyIsOutOfOrder() throws Exception {
        assumeTrue(Installed.has("pika", Installed.python(), "-c", "import pika"));
        System.out.println("-Dseed=" + SEED);
        log = new ProcessingLog(folder.resolve("processed"));
        failing = Files.createFile(folder.resolve("failing"));
        NodeProcess.startThree(folder, nodes);
        try (Connection connection = nodes.get(0).connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("orders", true, false, false, Map.of("x-queue-type", "elastic"));
            channel.queueBind("orders", "amq.fanout", "");
        }
        NodeProcess.await("three replicas", () -> queue().path("in_sync").size() == 3);
        assertThat(queue().path("leader").asText()).isEqualTo(nodes.get(0).name);
        for (int i = 0; i < 4; i++) {
            consumers.add(startConsumer(i));
        }

        try (Connection connection = nodes.get(1).connect()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            publishing =
                    publisher.scheduleWithFixedDelay(() -> publish(channel), 0, BATCH_MILLIS, TimeUnit.MILLISECONDS);
            awaitHealthyKeysKeepUp(2_000);
            assertThat(log.processedOf(FAILING_KEY)).isZero();
            assertThat(log.nacks).isPositive();
            Files.delete(failing);

            for (int i = 0; i < consumers.size(); i++) {
                consumers.set(i, startConsumer(i)).close();
                awaitHealthyKeysKeepUp(200);
            }
            nodes.get(0).kill();
            awaitHealthyKeysKeepUp(1_000);
            publisher.shutdown();
            assertThat(publisher.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }

        NodeProcess.await("all messages are processed", () -> log.check().processed == confirmed.get());
        assertThat(log.hasLinesOf("spring") && log.hasLinesOf("pika") && log.hasLinesOf("slow"))
                .isTrue();
        System.out.printf(
                "%d messages, %d failed attempts, %d delivered again%n", confirmed.get(), log.nacks, log.duplicates);
    }

    private JsonNode queue() {
        return nodes.get(1).get("queues/%2F/orders");
    }

    /**
     * Waits for this many more confirms, and then until the keys that do not fail have less than a second's worth of
     * messages waiting.
     */
    private void awaitHealthyKeysKeepUp(int messages) {
        int target = confirmed.get() + messages;
        NodeProcess.await(messages + " more confirms", () -> {
            assertThat(publishing).as("the publisher").isNotDone();
            return confirmed.get() >= target;
        });
        NodeProcess.await("the healthy keys keep up", () -> {
            log.check();
            return IntStream.range(FAILING_KEY + 1, KEYS)
                            .map(key -> published(key) - log.processedOf(key))
                            .sum()
                    < 1_000 / BATCH_MILLIS * BATCH;
        });
    }

    private synchronized int published(int key) {
        return nextOfKey[key];
    }

    private synchronized String nextMessage() {
        int key = random.nextInt(5) == 0 ? HOT_KEY : random.nextInt(KEYS);
        return key + " " + nextOfKey[key]++;
    }

    /**
     * Publishes with confirms. The publisher's node survives, so every message must be confirmed at the first attempt.
     */
    private void publish(Channel channel) {
        AMQP.BasicProperties persistent =
                new AMQP.BasicProperties.Builder().deliveryMode(2).build();
        try {
            for (int i = 0; i < BATCH; i++) {
                String message = nextMessage();
                String key = message.substring(0, message.indexOf(' '));
                channel.basicPublish("amq.fanout", "order-" + key, persistent, message.getBytes(US_ASCII));
            }
            channel.waitForConfirmsOrDie();
            confirmed.addAndGet(BATCH);
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private AutoCloseable startConsumer(int number) throws IOException {
        return switch (number) {
            case 0 -> startSpring("slow", SLOW_MILLIS);
            case 1 -> startSpring("spring", 0);
            default -> startPika();
        };
    }

    private AutoCloseable startPika() throws IOException {
        List<String> command = new ArrayList<>(List.of(Installed.python(), "src/test/resources/clients/keyed_work.py"));
        command.addAll(List.of("consume-with-defaults", folder.toString(), Integer.toString(KEYS)));
        nodes.forEach(node -> command.add(Integer.toString(node.amqpPort())));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        return () -> process.destroyForcibly().waitFor();
    }

    private AutoCloseable startSpring(String name, long workMillis) {
        CachingConnectionFactory factory = new CachingConnectionFactory("127.0.0.1");
        factory.setAddresses(
                nodes.stream().map(node -> "127.0.0.1:" + node.amqpPort()).collect(Collectors.joining(",")));
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(factory);
        container.setQueueNames("orders");
        container.setErrorHandler(expected -> {});
        container.setMessageListener(message -> {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(workMillis));
            boolean fails =
                    new String(message.getBody(), US_ASCII).startsWith(FAILING_KEY + " ") && Files.exists(failing);
            if (!log.process(name, message.getBody(), !fails)) {
                throw new IllegalStateException("the key fails");
            }
        });
        container.afterPropertiesSet();
        container.start();
        return () -> {
            container.stop();
            factory.destroy();
        };
    }
}
