package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The counters of the HTTP API and of Prometheus keep what clients and queues have done after those are gone. */
class CountersNeverFallTest extends KeyScenario {
    private static Map<String, Double> counters() throws Exception {
        Map<String, Double> all = new HashMap<>();
        for (String path : List.of("overview", "vhosts/%2F", "exchanges/%2F/amq.fanout", "queues/%2F/dead")) {
            api.get(path).json().path("message_stats").properties().stream()
                    .filter(field -> field.getValue().isNumber())
                    .forEach(field -> all.put(
                            path + " " + field.getKey(), field.getValue().asDouble()));
        }
        JsonNode vhost = api.get("vhosts/%2F").json();
        List.of("recv_oct", "send_oct")
                .forEach(name -> all.put(name, vhost.path(name).asDouble()));
        Scrape.of(broker.prometheusPort(), "/metrics").samples().stream()
                .filter(sample ->
                        sample.name().endsWith("_total") && !sample.labels().containsKey("queue"))
                .forEach(sample -> all.put(sample.name() + sample.labels(), sample.value()));
        return all;
    }

    @Test
    void noCounterFallsWhenClientsLeaveAndQueuesAreDeleted() throws Exception {
        declare("work", Map.of());
        channel.queueBind("work", "amq.fanout", "");
        publish("amq.fanout", "", Map.of(), "a", "b", "c");
        channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);
        drain("work");
        Map<String, Double> before = counters();
        assertThat(before.get("vhosts/%2F publish")).isGreaterThanOrEqualTo(3);
        assertThat(before.get("rabbitmq_queue_messages_published_total{}")).isGreaterThanOrEqualTo(3);
        assertThat(before.get("recv_oct")).isPositive();

        channel.queueDelete("work");
        connection.close();
        await().until(() -> api.get("connections").json().isEmpty());
        Map<String, Double> after = counters();
        before.forEach((name, value) -> assertThat(after.get(name)).as(name).isGreaterThanOrEqualTo(value));
    }

    @Test
    void aQueueCountsItsFailedAttemptsAndTheMessagesThatItGivesUp() throws Exception {
        declare("work", Map.of("x-queue-type", "quorum", "x-delivery-limit", 2));
        publish("", "work", Map.of(), "a");
        channel.basicConsume(
                "work",
                false,
                (tag, got) -> channel.basicReject(got.getEnvelope().getDeliveryTag(), true),
                tag -> {});
        await().untilAsserted(() -> {
            JsonNode stats = api.get("queues/%2F/work").json().path("message_stats");
            assertThat(stats.path("fail").asInt()).isEqualTo(3);
            assertThat(stats.path("give_up").asInt()).isEqualTo(1);
        });
    }
}
