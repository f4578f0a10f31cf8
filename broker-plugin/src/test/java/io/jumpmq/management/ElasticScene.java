package io.jumpmq.management;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.util.HashMap;
import java.util.Map;

/** An elastic queue that hashes the header {@code customer}, with members that never acknowledge. */
public final class ElasticScene implements AutoCloseable {
    private final Connection connection;
    private final Channel publisher;
    private final String queue;

    public ElasticScene(JumpMq broker, String queue, Map<String, ?> moreArguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        this.connection = factory.newConnection();
        this.publisher = connection.createChannel();
        this.queue = queue;
        Map<String, Object> arguments = new HashMap<>(Map.of("x-elastic", true, "x-hash-header", "customer"));
        arguments.putAll(moreArguments);
        publisher.queueDeclare(queue, true, false, false, arguments);
        publisher.confirmSelect();
    }

    /** Subscribes on a channel of its own; a null id gives an anonymous member. */
    public Channel join(String id, int weight) throws Exception {
        Map<String, Object> arguments = new HashMap<>(Map.of("x-weight", weight));
        if (id != null) {
            arguments.put("x-member-id", id);
        }
        Channel channel = connection.createChannel();
        channel.basicConsume(queue, false, arguments, (tag, delivery) -> {}, tag -> {});
        return channel;
    }

    /** Publishes {@code count} messages with each key; a null key leaves the header out. */
    public void publish(int count, String... keys) throws Exception {
        for (String key : keys) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .headers(key == null ? null : Map.of("customer", key))
                    .build();
            for (int i = 0; i < count; i++) {
                publisher.basicPublish("", queue, properties, new byte[1]);
            }
        }
        publisher.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    @Override
    public void close() {
        connection.abort();
    }
}
