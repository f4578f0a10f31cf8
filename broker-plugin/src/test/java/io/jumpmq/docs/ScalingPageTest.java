package io.jumpmq.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import io.jumpmq.app.JumpMq;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Runs the recipe for several elastic queues behind a ring. */
class ScalingPageTest {
    private static final int TENANTS = 40;
    private static final int KEYS = 5;
    private static final int ROUNDS = 3;

    private static void declare(Channel channel) throws Exception {
        channel.exchangeDeclare("events", "x-consistent-hash", true, false, Map.of("hash-header", "account"));
        for (int i = 0; i < 4; i++) {
            channel.queueDeclare(
                    "events-" + i, true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-header", "account"));
            channel.queueBind("events-" + i, "events", "1");
        }
    }

    private static void consume(Channel channel, DeliverCallback onDelivery, CancelCallback onCancel) throws Exception {
        channel.basicQos(20);
        for (int i = 0; i < 4; i++) {
            channel.basicConsume("events-" + i, false, onDelivery, onCancel);
        }
    }

    @Test
    void theExamplesOnThePageAreTheCodeOfThisTest() throws Exception {
        String source = withoutSpace(Files.readString(Path.of("src/test/java/io/jumpmq/docs/ScalingPageTest.java")));
        List<String> examples = Pattern.compile("(?s)```java(.*?)```")
                .matcher(Files.readString(Path.of("../docs/elastic/scaling.md")))
                .results()
                .map(example -> withoutSpace(example.group(1)))
                .toList();
        assertThat(examples).hasSize(2);
        assertThat(source).contains(examples);
    }

    private static String withoutSpace(String code) {
        return code.replaceAll("\\s", "");
    }

    @Test
    void eachTenantStaysInOneQueueAndEachKeyInOrder() throws Exception {
        Map<String, Set<String>> consumersByTenant = new ConcurrentHashMap<>();
        Map<String, List<Integer>> roundsByKey = new ConcurrentHashMap<>();
        try (JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();
                declare(channel);
                publish(channel);
                DeliverCallback onDelivery = (tag, delivery) -> {
                    String tenant =
                            delivery.getProperties().getHeaders().get("account").toString();
                    String key = tenant + "/" + delivery.getEnvelope().getRoutingKey();
                    consumersByTenant
                            .computeIfAbsent(tenant, unused -> ConcurrentHashMap.newKeySet())
                            .add(tag);
                    channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                    roundsByKey
                            .computeIfAbsent(key, unused -> new CopyOnWriteArrayList<>())
                            .add((int) delivery.getBody()[0]);
                };
                consume(channel, onDelivery, tag -> {});
                await().until(() ->
                        roundsByKey.values().stream().mapToInt(List::size).sum() == TENANTS * KEYS * ROUNDS);
            }
        }

        assertThat(roundsByKey.values()).containsOnly(List.of(0, 1, 2));
        assertThat(consumersByTenant.values()).allMatch(tags -> tags.size() == 1);
        assertThat(Set.copyOf(consumersByTenant.values()))
                .as("the queues in use")
                .hasSize(4);
    }

    private static void publish(Channel channel) throws Exception {
        for (byte round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < TENANTS * KEYS; i++) {
                AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                        .headers(Map.of("account", "tenant-" + i % TENANTS))
                        .build();
                channel.basicPublish("events", "order-" + i / TENANTS, properties, new byte[] {round});
            }
        }
    }
}
