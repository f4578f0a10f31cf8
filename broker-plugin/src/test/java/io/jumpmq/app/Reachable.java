package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.util.Collection;
import org.awaitility.Awaitility;

/**
 * After a restart or a partition, each event loop reconnects to the other node on its own, possibly after that node reports ready.
 * Until then, its classic queues answer 404 on the connections of that loop.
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
