package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.config.Settings;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The limit on unflushed messages that {@code jumpmq server} gives its store. */
class UnflushedLimitTest {
    private static final int LIMIT_BYTES = 8 << 20;

    /** More than the bytes that the store counts for a message in addition to its body. */
    private static final int MARGIN_BYTES = 4 << 10;

    @Test
    void aServersStoreIsBusyWhileMoreThan8MibWaitForTheDisk(@TempDir Path folder) throws Exception {
        Settings settings =
                ConfiguredBroker.settings("jumpmq.data_dir = " + folder.resolve("data"), "jumpmq.threads = 1");
        JumpMq.Builder builder = ServerCommand.builder(settings, "127.0.0.1", Map.of(), Resolver.SYSTEM)
                .onStoreFailure(failure -> {}) // A server's own listeners halt the JVM.
                .onFatal(failure -> {});
        ConnectionFactory factory = new ConnectionFactory();
        try (JumpMq server = builder.start()) {
            factory.setUri(server.uri());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();
                channel.queueDeclare("q", true, false, false, null);
                channel.confirmSelect();
                MessageStore store = server.running().node().broker().store();

                Semaphore flushes = new Semaphore(0);
                try {
                    // The action occupies the thread that flushes, as a slow disk does.
                    store.whenCatalogFlushed(flushes::acquireUninterruptibly);
                    await().until(flushes::hasQueuedThreads);

                    publish(channel, store, LIMIT_BYTES - MARGIN_BYTES);
                    assertThat(store.congestion()).isEqualTo(Congestion.NONE);
                    publish(channel, store, MARGIN_BYTES);
                    assertThat(store.congestion()).isEqualTo(Congestion.BUSY);
                } finally {
                    flushes.release();
                }

                channel.waitForConfirmsOrDie(Timeouts.DURATION.toMillis());
                await().until(() -> store.congestion() == Congestion.NONE);
            }
        }
    }

    /** Publishes a persistent message, and waits until the store has received it. */
    private static void publish(Channel channel, MessageStore store, int bytes) throws Exception {
        long before = store.figures().unflushedBytes();
        channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, new byte[bytes]);
        await().until(() -> store.figures().unflushedBytes() >= before + bytes);
    }
}
