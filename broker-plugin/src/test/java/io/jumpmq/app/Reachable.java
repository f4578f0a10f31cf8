package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.util.Collection;
import org.awaitility.Awaitility;

/**
 * Waits until a cluster's queues are reachable through a connection. A node is ready once it reaches a majority, and a
 * partition may heal for some nodes before others. Until two nodes are linked, the classic queues of one answer 404
 * through the other.
 */
final class Reachable {
    private Reachable() {}

    /** Waits until the queues answer on this connection. */
    static void await(Connection connection, Collection<String> queues) {
        Awaitility.await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            Channel channel = connection.createChannel();
            for (String queue : queues) {
                channel.queueDeclarePassive(queue);
            }
            channel.close();
        });
    }
}
