package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tools read the version and the limits that are in force. */
class ReportedSettingsTest {
    private final JumpMq.Builder builder =
            JumpMq.builder().host("127.0.0.1").port(0).management(0);

    private static Connection connect(JumpMq broker) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        return factory.newConnection();
    }

    @Test
    void theVersionSettingChangesTheReportedVersionButNotTheProductName() throws Exception {
        try (JumpMq broker = builder.rabbitMqVersion("4.2.5").start();
                Connection connection = connect(broker)) {
            Api api = Api.of(broker);
            assertThat(connection.getServerProperties().get("product")).hasToString("JumpMQ");
            assertThat(connection.getServerProperties().get("version")).hasToString("4.2.5");
            assertThat(api.get("version").json().textValue()).isEqualTo("4.2.5");
            for (String path : new String[] {"overview", "nodes", "definitions"}) {
                assertThat(api.get(path).json().findValuesAsText("rabbitmq_version"))
                        .containsExactly("4.2.5");
            }
        }
    }

    /**
     * If the broker is set to report RabbitMQ version 3, a queue without a delivery limit has no {@code delivery_limit}
     * field instead of the value "unlimited". NServiceBus tries to override any delivery limit that it sees, even
     * "unlimited", and fails to do so if the broker reports version 3.
     */
    @ParameterizedTest
    @CsvSource({"3.10.8, -1, ''", "3.10.8, 20, 20", "4.2.0, -1, unlimited"})
    void aQuorumQueueShowsItsDeliveryLimit(String version, int defaultLimit, String shown) {
        try (JumpMq broker = builder.rabbitMqVersion(version)
                .defaultDeliveryLimit(defaultLimit)
                .start()) {
            Api api = Api.of(broker);
            api.put("queues/%2f/q", "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"quorum\"}}")
                    .expect(201);
            assertThat(api.get("queues/%2f/q").json().path("delivery_limit").asText())
                    .isEqualTo(shown);

            broker.setPolicy("/", "nsb.q.delivery-limit", "^q$", 0, Map.of("delivery-limit", 100_000L));
            assertThat(api.get("queues/%2f/q").json().path("delivery_limit").intValue())
                    .isEqualTo(100_000);
        }
    }

    @Test
    void theConnectionLimitAndTheConsumerTimeoutAreReported() throws Exception {
        try (JumpMq broker = builder.maxConnections(1).start();
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("q", true, false, false, Map.of("x-consumer-timeout", 70_000));
            channel.basicConsume("q", (tag, delivery) -> {}, tag -> {});
            Api api = Api.of(broker);

            api.get("health/checks/below-node-connection-limit").expect(503);
            JsonNode consumers =
                    Awaitility.await().until(() -> api.get("consumers").json(), all -> !all.isEmpty());
            assertThat(consumers.findValuesAsText("consumer_timeout")).containsExactly("70000");
        }
    }
}
