package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue that drops or dead-letters many of its messages appears in the problems, its verdict and the metrics. */
@Tag("slow")
class GiveUpsTest extends KeyScenario {
    private static final int MESSAGES = 20;

    private void fill(String queue) throws Exception {
        for (int key = 0; key < MESSAGES; key++) {
            publish("", queue, Map.of("customer", "k" + key), "m");
        }
    }

    private void failAll(String queue, boolean requeues) throws Exception {
        fill(queue);
        Channel worker = connection.createChannel();
        worker.basicConsume(
                queue,
                false,
                (tag, delivery) -> worker.basicReject(delivery.getEnvelope().getDeliveryTag(), requeues),
                tag -> {});
    }

    /** Without the row of the dead-letter queue, which has no consumer here. */
    private static List<JsonNode> rows() {
        return api.get("problems")
                .json()
                .path("problems")
                .valueStream()
                .filter(row -> !row.path("name").asText().equals("dead"))
                .toList();
    }

    /** Waits until the only row has this cause. */
    private static JsonNode awaitRow(String cause) {
        return await().until(
                        GiveUpsTest::rows,
                        rows -> rows.size() == 1
                                && rows.get(0).path("cause").asText().matches(cause))
                .get(0);
    }

    private static List<String> metrics() throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + broker.prometheusPort() + "/metrics");
        try (InputStream in = uri.toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("jumpmq_queue_given_up"))
                    .toList();
        }
    }

    private static void assertMetrics(int givenUp, int dropped) throws Exception {
        assertThat(metrics())
                .containsExactlyInAnyOrder(
                        "jumpmq_queue_given_up_messages{queue=\"work\",vhost=\"/\"} " + givenUp + ".0",
                        "jumpmq_queue_given_up_dropped_messages{queue=\"work\",vhost=\"/\"} " + dropped + ".0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void droppedMessagesAreCritical(String type) throws Exception {
        channel.queueDeclare("work", true, false, false, Map.of("x-queue-type", type));
        failAll("work", false);

        JsonNode row = awaitRow(
                "The queue has dropped 20 of 20 messages, the last at .*Z, because consumers rejected them without requeue\\.");
        assertThat(row.path("kind").asText()).isEqualTo("dropping");
        assertThat(row.path("severity").asText()).isEqualTo("critical");
        assertThat(row.path("advice").asText())
                .contains("set a dead-letter exchange")
                .contains(type.equals("elastic") ? "x-on-reject=retry" : "reject it with requeue");
        assertMetrics(MESSAGES, MESSAGES);
        assertThat(CommandLineRun.of("problems", "--uri=" + api.base()).code()).isOne();
        queues(0, row.path("command").asText().replace("jumpmq queues ", ""));
        assertThat(api.get("queues/%2F/work").json().path("state").asText()).isEqualTo("paused");
    }

    @Test
    void deadLettersAreAWarningAndReplaceTheVerdictThatAllIsWell() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer", "x-delivery-limit", 0));
        await().untilAsserted(() -> assertMetrics(0, 0));
        failAll("work", false);

        JsonNode row = awaitRow("The queue has dead-lettered 20 of 20 messages.*");
        assertThat(row.path("severity").asText()).isEqualTo("warning");
        assertThat(row.path("advice").asText()).contains("jumpmq queues redrive");
        assertMetrics(MESSAGES, 0);
        assertThat(api.get("queues/%2F/work").json().path("verdict").asText()).isEqualTo("dead_lettering");
        assertThat(queues(0, "members work"))
                .contains("dead-lettered 20 of 20", "on-reject")
                .doesNotContain("keeps up");
    }

    @Test
    void theDeliveryLimitIsNamedAsTheReason() throws Exception {
        declare(
                "work",
                Map.of(
                        "x-elastic",
                        true,
                        "x-hash-header",
                        "customer",
                        "x-delivery-limit",
                        0,
                        "x-outage-detection",
                        false));
        failAll("work", true);

        JsonNode row = await().until(
                        () -> rows().stream()
                                .filter(one -> one.path("cause").asText().contains("dead-lettered 20 of 20"))
                                .toList(),
                        found -> !found.isEmpty())
                .get(0);
        assertThat(row.path("cause").asText()).endsWith("because they reached the delivery limit.");
        assertThat(row.path("advice").asText()).contains("outage-detection").doesNotContain("on-reject");
    }

    @Test
    void deadLettersWithoutAQueueAreDropped() throws Exception {
        declare("work", Map.of("x-dead-letter-routing-key", "missing"));
        failAll("work", false);

        JsonNode row = awaitRow("The queue has dropped 20 of 20 messages.*");
        assertThat(row.path("severity").asText()).isEqualTo("critical");
        assertThat(row.path("advice").asText()).contains("Check that its dead-letter exchange leads to a queue");
    }

    @Test
    void chosenLossesAreNoProblem() throws Exception {
        channel.queueDeclare("expiring", true, false, false, Map.of("x-message-ttl", 0));
        channel.queueDeclare("short", true, false, false, Map.of("x-max-length", 1));
        fill("expiring");
        fill("short");
        declare("skipped", Map.of("x-elastic", true, "x-hash-header", "customer"));
        fill("skipped");
        for (int key = 0; key < MESSAGES; key++) {
            queues(0, "pause skipped k" + key);
            queues(0, "skip skipped k" + key + " --yes");
        }
        queues(0, "resume skipped --stuck-keys --yes");

        declare("work", Map.of()); // Its row shows that the queues have been reviewed since.
        failAll("work", false);
        await().until(() -> api.get("problems").text().contains("\"work\""));
        assertThat(rows()).extracting(row -> row.path("name").asText()).containsExactly("work");
    }
}
