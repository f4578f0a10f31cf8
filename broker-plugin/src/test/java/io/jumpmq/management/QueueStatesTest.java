package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An outage and a pause appear in the API, the commands and the metrics. */
class QueueStatesTest extends KeyScenario {
    private static final String WORK = "queues/%2F/work/";

    private volatile boolean isRepaired;

    private double metric(String name) throws Exception {
        return Scrape.of(broker.prometheusPort(), "/metrics").value(name, Map.of("vhost", "/", "queue", "work"));
    }

    private JsonNode verdict() throws Exception {
        return api.get(WORK + "members").json().path("verdict");
    }

    @Test
    @Tag("slow")
    void anOutageIsReportedUntilTheServiceReturns() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer"));
        for (int key = 0; key < 200; key++) {
            publish("", "work", Map.of("customer", "k" + key), "m");
        }
        Channel worker = connection.createChannel();
        DeliverCallback process = (tag, delivery) -> {
            if (isRepaired) {
                worker.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            } else {
                worker.basicNack(delivery.getEnvelope().getDeliveryTag(), false, true);
            }
        };
        worker.basicConsume("work", false, process, tag -> {});

        JsonNode verdict =
                await().until(this::verdict, now -> now.path("kind").asText().equals("outage"));
        assertThat(verdict.path("failures_per_second").asDouble()).isPositive();
        assertThat(queues(0, "members work"))
                .contains("All keys fail since " + verdict.path("outage_since").asText());
        await().untilAsserted(
                        () -> assertThat(queues(0, "stuck work")).contains("nacked", "when the outage has ended"));
        assertThat(metric("jumpmq_elastic_outage")).isEqualTo(1);
        assertThat(metric("jumpmq_elastic_failed_attempts_total")).isGreaterThanOrEqualTo(5);
        assertThat(metric("jumpmq_elastic_needed_consumers")).isEqualTo(1);

        isRepaired = true;
        await().until(() -> verdict().path("kind").asText().equals("keeps_up"));
        assertThat(metric("jumpmq_elastic_outage")).isZero();
    }

    @Test
    void aQueueIsAtItsLimitUntilThePolicyIsRemoved() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer"));
        api.put("policies/%2F/slow", "{\"pattern\": \"^work$\", \"definition\": {\"delivery-rate\": \"1/h\"}}")
                .expect(201);
        for (int key = 0; key < 20; key++) {
            publish("", "work", Map.of("customer", "k" + key), "m");
        }
        connection.createChannel().basicConsume("work", true, (tag, delivery) -> {}, tag -> {});

        await().until(() -> verdict().path("kind").asText().equals("limited"));
        assertThat(queues(0, "members work")).contains("The queue is at its limit");
        assertThat(metric("jumpmq_elastic_limited")).isEqualTo(1);
        assertThat(metric("jumpmq_elastic_needed_consumers")).isEqualTo(1);

        api.delete("policies/%2F/slow").expect(204);
        await().until(() -> verdict().path("kind").asText().equals("keeps_up"));
        assertThat(metric("jumpmq_elastic_limited")).isZero();
    }

    @Test
    void aPausedElasticQueueSaysSo() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic"));
        queues(0, "pause work --all");
        assertThat(queues(0, "members work")).contains("The queue is paused since");
        assertThat(metric("jumpmq_queue_paused")).isEqualTo(1);

        queues(0, "resume work --all");
        assertThat(verdict().path("kind").asText()).isEqualTo("keeps_up");
        assertThat(metric("jumpmq_queue_paused")).isZero();
    }

    @Test
    void theQueueListHasTheTypeTheVerdictAndTheAgeOfTheOldestMessage() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic"));
        publish("", "work", Map.of(), "m");

        JsonNode listed = await().until(
                        () -> api.get("queues/%2F?name=work&page=1").json().at("/items/0"),
                        now -> now.path("oldest_message_milliseconds").asLong() > 0);
        assertThat(listed.path("verdict").asText()).isEqualTo("no_consumers");
        assertThat(listed.path("queue_type").asText()).isEqualTo("elastic");
        assertThat(listed.path("type").asText()).isEqualTo("quorum");
    }

    /** RabbitMQ's Python {@code rabbitmqadmin} prints an empty cell for a missing field, but fails on a null. */
    @Test
    void theQueueListOmitsAVerdictOrAgeThatAQueueDoesNotHave() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic"));
        assertThat(api.get("queues/%2F?columns=name,verdict,oldest_message_milliseconds")
                        .json())
                .isEqualTo(Api.json("""
                        [{"name": "dead"}, {"name": "work", "verdict": "keeps_up"}]"""));
    }

    @Test
    void aPausedClassicQueueHasTheMetric() throws Exception {
        declare("work", Map.of());
        queues(0, "pause work --all");
        assertThat(metric("jumpmq_queue_paused")).isEqualTo(1);
    }
}
