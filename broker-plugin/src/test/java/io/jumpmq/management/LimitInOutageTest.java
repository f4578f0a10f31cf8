package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An elastic queue with a delivery limit detects outages, and the list of problems says what becomes of its messages. */
class LimitInOutageTest extends KeyScenario {
    private static final String POLICY = "policies/%2F/detection";

    @AfterEach
    void clearPolicy() {
        api.delete(POLICY);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 50})
    void poisonAtTheHeadOfEveryKeyIsDeadLettered(int keys) throws Exception {
        // The retries are quick, so that their number shows the outage, and not its duration.
        declare(
                "jobs",
                Map.of(
                        "x-queue-type",
                        "elastic",
                        "x-hash-header",
                        "customer",
                        "x-delivery-limit",
                        3,
                        "x-delayed-retry-max",
                        10,
                        "x-delayed-retry-min",
                        10));
        for (int key = 0; key < keys; key++) {
            publish("", "jobs", Map.of("customer", "k" + key), "poison", "healthy");
        }
        AtomicInteger processed = new AtomicInteger();
        Channel worker = connection.createChannel();
        worker.basicConsume(
                "jobs",
                false,
                (tag, got) -> {
                    if (new String(got.getBody(), UTF_8).equals("poison")) {
                        worker.basicReject(got.getEnvelope().getDeliveryTag(), true);
                    } else {
                        worker.basicAck(got.getEnvelope().getDeliveryTag(), false);
                        processed.incrementAndGet();
                    }
                },
                tag -> {});

        await().until(() -> processed.get() == keys && channel.messageCount("dead") == keys);
        assertThat(drain("dead")).containsOnly("poison");
    }

    @ParameterizedTest
    @CsvSource({"job-1, x-queue-type, elastic", "job-2, x-elastic, true"})
    void theAdviceInAnOutageDependsOnTheProtection(String queue, String argument, String value) throws Exception {
        declare(queue, Map.of(argument, value, "x-hash-header", "customer", "x-delivery-limit", 100));
        for (int key = 0; key < 200; key++) {
            publish("", queue, Map.of("customer", "k" + key), "m");
        }
        Channel worker = connection.createChannel();
        worker.basicConsume(
                queue, false, (tag, got) -> worker.basicReject(got.getEnvelope().getDeliveryTag(), true), tag -> {});

        await().untilAsserted(() -> assertThat(api.get("problems").text()).contains("resume by themselves"));
        api.put(POLICY, "{\"pattern\": \"^job\", \"definition\": {\"outage-detection\": false}}");
        await().untilAsserted(() ->
                assertThat(api.get("problems").text()).contains("Outage detection is off, so every failure counts"));
        worker.queueDelete(queue);
    }
}
