package io.jumpmq.app;

import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RestartedMemberTest {
    private static final int MESSAGES = 50;
    private static final int TTL_MILLIS = 3_000;
    private static final Duration PATIENCE = Timeouts.DURATION;

    private static Connection connect(JumpMq node) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(node.uri());
        return factory.newConnection();
    }

    @Test
    void messagesThatExpiredWhileTheirNodeWasDownReachADeadLetterQueueOnAnotherNode(@TempDir Path folder)
            throws Exception {
        Map<String, String> settings =
                Map.of("cluster.secret_file", folder.resolve("secret").toString());
        List<JumpMq> nodes = EmbeddedCluster.start(3, folder, settings);
        try (Connection staying = connect(nodes.get(0))) {
            Channel dead = staying.createChannel();
            dead.queueDeclare("dead", true, false, false, Map.of());
            try (Connection leaving = connect(nodes.get(2))) {
                Channel channel = leaving.createChannel();
                channel.confirmSelect();
                channel.queueDeclare(
                        "delay",
                        true,
                        false,
                        false,
                        Map.of(
                                "x-message-ttl",
                                TTL_MILLIS,
                                "x-dead-letter-exchange",
                                "",
                                "x-dead-letter-routing-key",
                                "dead"));
                for (int i = 0; i < MESSAGES; i++) {
                    channel.basicPublish("", "delay", MessageProperties.MINIMAL_PERSISTENT_BASIC, new byte[1]);
                }
                channel.waitForConfirmsOrDie(PATIENCE.toMillis());
            }
            Instant expired = Instant.now().plusMillis(TTL_MILLIS);
            nodes.remove(2).close();
            await().until(() -> Instant.now().isAfter(expired));
            nodes.add(EmbeddedCluster.startNode(3, folder, settings, EmbeddedCluster.address(nodes.get(0))));

            await().atMost(PATIENCE).until(() -> dead.messageCount("dead") >= MESSAGES);
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }
}
