package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Listing and closing connections, channels and consumers. */
class ManagementApiConnectionsTest extends ManagementApiScenario {
    @Test
    void connectionsChannelsAndConsumersAreListed() throws Exception {
        String queue = queue();
        try (Connection connection = Api.connect("management test")) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.basicQos(7);
            String tag = channel.basicConsume(queue, false, (any, delivery) -> {}, any -> {});
            for (int i = 0; i < 3; i++) {
                channel.basicPublish("", queue, null, "m".getBytes(UTF_8));
            }
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            Awaitility.await().untilAsserted(() -> {
                JsonNode own = own(api.get("connections").json());
                assertThat(own.path("user").asText()).isEqualTo("guest");
                assertThat(own.path("protocol").asText()).isEqualTo("AMQP 0-9-1");
                assertThat(own.path("client_properties").path("product").asText())
                        .isEqualTo("RabbitMQ");
                assertThat(own.path("channels").asInt()).isEqualTo(1);
                assertThat(own.path("recv_oct").asLong()).isPositive();
                String name = own.path("name").asText();
                assertThat(name).matches("127\\.0\\.0\\.1:\\d+ -> 127\\.0\\.0\\.1:\\d+");
                JsonNode listed = api.get("connections/" + Api.encoded(name) + "/channels")
                        .expect(200)
                        .json()
                        .get(0);
                assertThat(listed.path("confirm").asBoolean()).isTrue();
                assertThat(listed.path("prefetch_count").asInt()).isEqualTo(7);
                assertThat(listed.path("consumer_count").asInt()).isEqualTo(1);
                assertThat(listed.path("messages_unacknowledged").asInt()).isEqualTo(3);
                assertThat(listed.path("message_stats").path("publish").asInt()).isEqualTo(3);
                assertThat(listed.path("message_stats").path("confirm").asInt()).isEqualTo(3);
                assertThat(listed.path("message_stats").path("deliver").asInt()).isEqualTo(3);
                JsonNode consumer = api.get("queues/%2f/" + queue)
                        .json()
                        .path("consumer_details")
                        .path(0);
                assertThat(consumer.path("consumer_tag").asText()).isEqualTo(tag);
                assertThat(consumer.path("ack_required").asBoolean()).isTrue();
                assertThat(consumer.path("channel_details")
                                .path("connection_name")
                                .asText())
                        .isEqualTo(name);
                assertThat(api.get("consumers/%2f").json().findValuesAsText("consumer_tag"))
                        .contains(tag);
            });
        }
    }

    @Test
    void aConnectionCanBeClosed() throws Exception {
        Connection connection = Api.connect("management test");
        List<String> goodbyes = new CopyOnWriteArrayList<>();
        connection.addShutdownListener(cause -> goodbyes.add(String.valueOf(cause.getReason())));
        Awaitility.await().untilAsserted(() -> {
            String name = own(api.get("connections").json()).path("name").asText();
            api.delete("connections/" + Api.encoded(name)).expect(204);
        });
        Awaitility.await()
                .untilAsserted(
                        () -> assertThat(goodbyes).singleElement().asString().contains("320"));
        assertThat(goodbyes.get(0)).contains("CONNECTION_FORCED - Closed via management plugin,");
        connection.abort();
    }

    @Test
    void aClientReceivesTheReasonWhyItsConnectionWasClosed() throws Exception {
        assertThat(goodbyeTo("because of me")).contains("CONNECTION_FORCED - because of me,");
        assertThat(goodbyeTo("x".repeat(300))).contains("CONNECTION_FORCED - xxx", "xxx...");
    }

    private String goodbyeTo(String reason) throws Exception {
        Connection connection = Api.connect("management test");
        CompletableFuture<String> goodbye = new CompletableFuture<>();
        connection.addShutdownListener(cause -> goodbye.complete(String.valueOf(cause.getReason())));
        Awaitility.await().untilAsserted(() -> {
            String name = own(api.get("connections").json()).path("name").asText();
            api.ask("DELETE", "connections/" + Api.encoded(name), null, "X-Reason", reason)
                    .expect(204);
        });
        String heard = goodbye.get(Timeouts.SECONDS, TimeUnit.SECONDS);
        connection.abort();
        Awaitility.await().until(() -> !api.get("connections").text().contains("management test"));
        return heard;
    }
}
