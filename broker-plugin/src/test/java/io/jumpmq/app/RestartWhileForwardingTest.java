package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Dead letters travel from node to node while each node stops and starts in turn. */
@Tag("slow")
@Tag("timed") // A node that stops waits only a few seconds for its dead letters.
class RestartWhileForwardingTest {
    private static final int MESSAGES = 20_000;

    private final List<JumpMq> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(JumpMq::close);
    }

    @Test
    void aRollingRestartNeitherDuplicatesNorLosesDeadLetters(@TempDir Path folder) throws Exception {
        Map<String, String> settings =
                Map.of("cluster.secret_file", folder.resolve("secret").toString());
        nodes.addAll(EmbeddedCluster.start(3, folder, settings));
        for (int node = 0; node < 3; node++) {
            api(node).put("queues/%2F/target" + node, "{\"durable\":true}").expect(201);
        }
        for (int node = 0; node < 3; node++) {
            int next = (node + 1) % 3;
            fill(node, "source.out" + node, "target" + next);
            fill(next, "source.in" + node, "target" + node);
            String address = EmbeddedCluster.address(nodes.get(node));
            api(next)
                    .put(
                            "policies/%2F/overflow",
                            "{\"pattern\":\"^source.*" + node + "\",\"definition\":{\"max-length\":0}}");

            nodes.get(node).close();
            Map<String, String> again =
                    Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.port", address);
            nodes.set(node, EmbeddedCluster.startNode(node + 1, folder, again, null));

            await().untilAsserted(() -> assertThat(
                            api(0).get("queues?name=source&page=1").json().path("items"))
                    .allMatch(RestartWhileForwardingTest::isEmpty));
        }
        for (int node = 0; node < 3; node++) {
            Api home = api(node);
            String target = "queues/%2F/target" + node;
            await().until(() -> home.get(target).json().path("messages").asInt() >= 2 * MESSAGES);
            assertThat(home.get(target).json().path("messages").asInt())
                    .as(target)
                    .isEqualTo(2 * MESSAGES);
        }
    }

    private static boolean isEmpty(JsonNode queue) {
        return queue.path("messages").asInt(-1) == 0
                && queue.path("messages_dlx").asInt() == 0;
    }

    private Api api(int node) {
        return Api.of(nodes.get(node));
    }

    private void fill(int node, String source, String target) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(nodes.get(node).uri());
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(
                    source,
                    true,
                    false,
                    false,
                    Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", target));
            channel.confirmSelect();
            for (int i = 0; i < MESSAGES; i++) {
                channel.basicPublish("", source, MessageProperties.PERSISTENT_BASIC, new byte[100]);
            }
            channel.waitForConfirmsOrDie();
        }
    }
}
