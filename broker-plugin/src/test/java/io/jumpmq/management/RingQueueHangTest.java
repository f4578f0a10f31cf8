package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A hang in a ring's quorum queue, in real time. It repeats {@code RingQueueRowsTest} through the API of a cluster. */
class RingQueueHangTest {
    @Test
    @Tag("sweep")
    @Timeout(300)
    void theRowNamesTheHashedKeyAndAConnectionOfAnotherNode(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all"));
        try {
            Api api = Api.of(nodes.get(0));
            api.put("exchanges/%2F/ring", """
                    {"type": "x-consistent-hash", "arguments": {"hash-header": "customer"}}""").expect(201);
            api.put("queues/%2F/q", "{\"durable\": true, \"arguments\": {\"x-queue-type\": \"quorum\"}}")
                    .expect(201);
            api.post("bindings/%2F/e/ring/q/q", "{\"routing_key\": \"1\"}").expect(201);
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(nodes.get(1).uri());
            try (Connection connection = factory.newConnection("hung-worker")) {
                Channel channel = connection.createChannel();
                channel.basicConsume("q", (tag, delivery) -> {}, tag -> {});
                for (String customer : List.of("c7", "c8")) {
                    AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                            .headers(Map.of("customer", customer))
                            .build();
                    channel.basicPublish("ring", "", properties, new byte[1]);
                }

                JsonNode row = await().atMost(Duration.ofMinutes(2))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(
                                () -> Api.of(nodes.get(2))
                                        .get("problems")
                                        .json()
                                        .at("/problems/0"),
                                first -> first.has("connection"));

                assertThat(row.path("severity").asText()).isEqualTo("critical");
                assertThat(row.path("cause").asText()).contains("the key 'c7'", "The client is 'hung-worker'");
                assertThat(api.get("queues/%2F/q").json().path("problem").asText())
                        .isEqualTo("hanging");
                channel.basicAck(2, true);
                await().until(() -> api.get("problems").json().path("problems").isEmpty());
            }
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }
}
