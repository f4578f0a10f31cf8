package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.broker.queue.forward.DeadLetter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * A dead letter that a client publishes again may pass through the same queues again without counting as a cycle,
 * however the client received it.
 */
class RepublishedDeadLetterTest {
    @Test
    void onlyDeathsSinceTheLastPublishFormACycle() throws Exception {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                Connection connection =
                        new ConnectionFactory().newConnection(List.of(new Address("127.0.0.1", broker.port())))) {
            Api api = Api.of(broker);
            Channel channel = connection.createChannel();
            channel.queueDeclare("work", true, false, false, Map.of());
            channel.queueDeclare("short", true, false, false, expiringTo("work"));
            channel.queueDeclare("long", true, false, false, expiringTo("short"));
            channel.basicPublish("", "long", null, new byte[0]);

            await().until(() -> channel.messageCount("work") == 1);
            channel.basicPublish("", "long", channel.basicGet("work", true).getProps(), new byte[0]);

            await().until(() -> channel.messageCount("work") == 1);
            api.post("queues/%2F/work/move", "{\"exchange\":\"\",\"routing_key\":\"long\",\"count\":1}")
                    .expect(200);

            await().until(() -> channel.messageCount("work") == 1);
            JsonNode headers = api.post(
                            "queues/%2F/work/get",
                            "{\"count\":1,\"ackmode\":\"ack_requeue_false\",\"encoding\":\"auto\"}")
                    .json()
                    .at("/0/properties/headers");
            assertThat(headers.at("/x-death/0/count").asInt()).isEqualTo(3);
            assertThat(headers.has(DeadLetter.PATH)).isFalse();
        }
    }

    private static Map<String, Object> expiringTo(String queue) {
        return Map.of("x-message-ttl", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue);
    }
}
