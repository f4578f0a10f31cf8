package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.impl.AMQConnection;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Publishes a message for each key and checks which queue receives it, without the cost of consuming it. The keys of
 * one queue are sent together, and a purge of that queue must then find exactly that many messages.
 */
final class RoutedKeys {
    private static final int CHANNEL = 1_000;

    private final Map<String, List<Frame>> publishesByQueue = new TreeMap<>();

    /** Key number i is expected in the queue {@code placement[i]}. */
    RoutedKeys(String exchange, String[] placement) throws IOException {
        for (int i = 0; i < placement.length; i++) {
            publishesByQueue
                    .computeIfAbsent(placement[i], unused -> new ArrayList<>())
                    .add(new AMQImpl.Basic.Publish(0, exchange, key(i), false, false).toFrame(CHANNEL));
        }
    }

    static String key(int number) {
        return "order-" + number;
    }

    /**
     * Sends all keys through a node.
     *
     * @param down queues that may be unreachable; their keys must not reach any other queue
     */
    void assertLand(NodeProcess node, Set<String> down) throws Exception {
        List<String> up = publishesByQueue.keySet().stream()
                .filter(queue -> !down.contains(queue))
                .toList();
        try (Connection connection = node.connect()) {
            NodeProcess.await(node.name + " reaches the queues", () -> purge(connection, up));
            Channel channel = connection.createChannel(CHANNEL);
            for (String queue : down) {
                publish((AMQConnection) connection, queue);
            }
            for (String queue : up) {
                int sent = publish((AMQConnection) connection, queue);
                assertThat(channel.queuePurge(queue).getMessageCount())
                        .as("keys in %s through %s", queue, node.name)
                        .isEqualTo(sent);
            }
        }
    }

    private static boolean purge(Connection connection, List<String> queues) {
        try {
            Channel channel = connection.createChannel();
            for (String queue : queues) {
                channel.queuePurge(queue);
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Writes the frames directly, because the client's own publish makes a system call for each message. */
    private int publish(AMQConnection connection, String queue) throws IOException {
        Frame header = new AMQP.BasicProperties().toFrame(CHANNEL, 0);
        List<Frame> publishes = publishesByQueue.getOrDefault(queue, List.of());
        for (Frame publish : publishes) {
            connection.writeFrame(publish);
            connection.writeFrame(header);
        }
        return publishes.size();
    }
}
