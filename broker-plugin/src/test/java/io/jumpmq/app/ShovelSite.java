package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** A broker with helper methods for the tests of shovels. The bodies of its messages are numbers. */
final class ShovelSite implements AutoCloseable {
    static final String PARAMETER = "parameters/shovel/%2F/s";
    static final String STATUS = "shovels/vhost/%2F/s";

    final Api api;
    final Channel channel;
    private final Connection connection;

    ShovelSite(String uri, Api api) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(uri);
        factory.setAutomaticRecoveryEnabled(false);
        this.api = api;
        this.connection = factory.newConnection();
        this.channel = connection.createChannel();
        channel.confirmSelect();
    }

    /** Declares the shovel "s". Its other keys are JSON, with apostrophes for quotation marks. */
    static void declare(Api api, String sourceUri, String targetUri, String keys) {
        String value = "{'value': {'src-uri': '%s', 'dest-uri': '%s', %s}}"
                .formatted(
                        sourceUri,
                        targetUri,
                        keys.contains("reconnect-delay") ? keys : keys + ", 'reconnect-delay': 1");
        Api.Answer answer = api.put(PARAMETER, value.replace('\'', '"'));
        assertThat(answer.status()).as(answer.text()).isIn(201, 204);
    }

    static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    Channel newChannel() throws IOException {
        return connection.createChannel();
    }

    void queue(String name, Map<String, Object> arguments) throws IOException {
        channel.queueDeclare(name, true, false, false, arguments);
    }

    /** Publishes persistent messages, each with its number as its id. */
    void publish(String exchange, String key, int from, int to) throws Exception {
        for (int i = from; i < to; i++) {
            String text = Integer.toString(i);
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .deliveryMode(2)
                    .messageId(text)
                    .build();
            channel.basicPublish(exchange, key, properties, text.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(30_000);
    }

    /** Publishes messages that look as if a shovel had taken them from a stream. */
    void publishWithStreamOffsets(String queue, int count) throws Exception {
        for (long i = 0; i < count; i++) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .headers(Map.of("x-stream-offset", i))
                    .build();
            channel.basicPublish("", queue, properties, Long.toString(i).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(30_000);
    }

    /** Waits for the shovel's consumer, and starts a second one that acknowledges nothing. Returns its deliveries. */
    List<Delivery> consumeBesideShovel(String queue, int prefetch) throws IOException {
        await().until(() -> channel.consumerCount(queue) == 1);
        List<Delivery> deliveries = new CopyOnWriteArrayList<>();
        channel.basicQos(prefetch);
        channel.basicConsume(queue, false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
        return deliveries;
    }

    GetResponse next(String queue) throws IOException {
        GetResponse ready = channel.basicGet(queue, true);
        return ready != null ? ready : await().until(() -> channel.basicGet(queue, true), got -> got != null);
    }

    List<Integer> take(String queue, int count) throws IOException {
        List<Integer> taken = new ArrayList<>();
        while (taken.size() < count) {
            taken.add(Integer.valueOf(new String(next(queue).getBody(), UTF_8)));
        }
        return taken;
    }

    /** Takes messages until this one has come. Returns them in the order of their first arrival, without repeats. */
    Set<Integer> takeUpTo(String queue, int last) throws IOException {
        Set<Integer> taken = new LinkedHashSet<>();
        while (!taken.contains(last)) {
            taken.addAll(take(queue, 1));
        }
        return taken;
    }

    JsonNode awaitStatus(String field, String text) {
        await().untilAsserted(
                        () -> assertThat(api.get(STATUS).json().path(field).asText())
                                .as(() -> api.get(STATUS).text())
                                .contains(text));
        return api.get(STATUS).json();
    }

    void awaitReady(String queue, long count) {
        await().untilAsserted(
                        () -> assertThat(channel.messageCount(queue)).as(queue).isEqualTo(count));
    }

    @Override
    public void close() {
        connection.abort();
    }
}
