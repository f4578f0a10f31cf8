package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Replays the three requests of KEDA's {@code rabbitmq} scaler for an elastic queue with two ready messages and one
 * delivery.
 */
class KedaScalerTest {
    private final Api api = Api.asGuest();
    private final String queue = Api.unique("keda");
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void fill() throws Exception {
        connection = Api.connect(queue);
        channel = connection.createChannel();
        channel.queueDeclare(queue, true, false, false, Map.of("x-elastic", true));
        channel.confirmSelect();
        for (int i = 0; i < 3; i++) {
            channel.basicPublish("", queue, null, new byte[1]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        channel.basicGet(queue, false);
    }

    @AfterEach
    void delete() {
        connection.abort();
        api.delete("queues/%2f/" + queue);
    }

    private static void assertHasWhatTheScalerReads(JsonNode queue) {
        assertThat(queue.path("messages").asInt()).isEqualTo(3);
        assertThat(queue.path("messages_ready").asInt()).isEqualTo(2);
        assertThat(queue.path("messages_unacknowledged").asInt()).isEqualTo(1);
        for (String rate : List.of("publish_details", "deliver_get_details")) {
            assertThat(queue.at("/message_stats/" + rate + "/rate").isNumber())
                    .as(rate)
                    .isTrue();
        }
    }

    @Test
    void aPassiveDeclarationCountsTheReadyMessages() throws Exception {
        assertThat(channel.queueDeclarePassive(queue).getMessageCount()).isEqualTo(2);
    }

    @Test
    void theApiReturnsTheQueuesCountsAndRates() {
        await().untilAsserted(() -> assertHasWhatTheScalerReads(
                api.get("queues/%2F/" + queue).expect(200).json()));
    }

    @Test
    void aRegularExpressionFindsTheQueueOnOnePage() {
        String query =
                "?page=1&use_regex=true&pagination=false&name=" + Api.encoded("^" + queue + "$") + "&page_size=100";
        await().untilAsserted(() -> {
            JsonNode page = api.get("queues/%2F" + query).expect(200).json();
            assertThat(page.path("page_count").asInt()).isEqualTo(1);
            assertThat(page.path("items")).singleElement().satisfies(KedaScalerTest::assertHasWhatTheScalerReads);
        });
    }
}
