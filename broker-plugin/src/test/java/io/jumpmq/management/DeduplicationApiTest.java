package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients and operators see of the deduplication window, on a single node with a store. */
@Tag("slow")
class DeduplicationApiTest {
    private static final int MEMORY_BYTES = 256 << 10;

    @TempDir
    Path folder;

    private JumpMq broker;
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void start() throws Exception {
        broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .messageMemory(MEMORY_BYTES)
                .dataDirectory(folder)
                .start();
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private void publish(String queue, int count) throws Exception {
        for (int id = 0; id < count; id++) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .messageId("m" + id)
                    .deliveryMode(2)
                    .build();
            channel.basicPublish("", queue, properties, new byte[1]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private void setPolicy(String definition) {
        Api.of(broker).delete("policies/%2f/p");
        Api.of(broker)
                .put("policies/%2f/p", "{\"pattern\": \"q\", \"definition\": " + definition + "}")
                .expect(201);
    }

    private JsonNode document(String queue) {
        return Api.of(broker).get("queues/%2f/" + queue).expect(200).json();
    }

    private double metric(String name, String queue) throws Exception {
        return Scrape.of(broker.prometheusPort(), "/metrics")
                .value("jumpmq_deduplication_" + name, Map.of("vhost", "/", "queue", queue));
    }

    @Test
    void aPolicyTurnsItOnAndIdsSurviveRestartsAndAPurge() throws Exception {
        channel.queueDeclare("q", true, false, false, null);
        setPolicy("{\"deduplication-window\": \"3600000\"}");
        publish("q", 3);
        stop();
        start();
        assertThat(channel.queuePurge("q").getMessageCount()).isEqualTo(3);
        stop();
        start();

        publish("q", 5);

        assertThat(channel.messageCount("q")).isEqualTo(2);
        assertThat(document("q").path("deduplication")).isEqualTo(Api.json("""
                {"window": 3600000, "effective_window": 3600000, "ids": 5, "evicted_ids": 0, "duplicates": 3}"""));
        assertThat(metric("duplicates_total", "q")).isEqualTo(3);
        assertThat(metric("window_seconds", "q")).isEqualTo(3_600);
    }

    @Test
    void aRestartAppliesOnlyTheCurrentPolicyAndNotReplacedOnesInTheJournal() throws Exception {
        setPolicy("{\"max-length\": 1, \"message-ttl\": 0}");
        channel.queueDeclare("q", true, false, false, null);
        // These declarations separate the two policies in the catalog's journal. If the queue started before the
        // restart had replayed the whole journal, it would apply the first policy and drop its messages.
        for (int i = 0; i < 300; i++) {
            channel.queueDeclareNoWait("other" + i, true, false, false, null);
        }
        channel.queueDeclarePassive("other299");
        setPolicy("{\"deduplication-window\": 3600000}");
        publish("q", 3);
        stop();
        start();
        assertThat(channel.queuePurge("q").getMessageCount()).isEqualTo(3);

        publish("q", 5);

        assertThat(channel.messageCount("q")).isEqualTo(2);
    }

    @Test
    void deduplicationWindowsShareHalfOfTheMemoryAndNeverBlockPublishers() throws Exception {
        for (String queue : List.of("first", "second")) {
            channel.queueDeclare(
                    queue, false, false, false, Map.of("x-deduplication-window", 3_600_000, "x-max-length", 1));
        }
        publish("first", 9_000);
        assertThat(metric("ids", "first")).isEqualTo(4_096);
        assertThat(metric("evicted_ids_total", "first")).isEqualTo(9_000 - 4_096);
        assertThat(metric("window_seconds", "first")).isLessThan(3_600);

        publish("second", 3_000);
        await().until(() -> metric("ids", "first") < 2_400);
        assertThat(metric("ids", "second")).isBetween(2_048.0, 2_400.0);
    }

    @Test
    void movedMessagesAreNotDroppedAsDuplicatesAndShowNoExemption() throws Exception {
        for (String queue : List.of("q", "parked")) {
            channel.queueDeclare(queue, true, false, false, Map.of("x-deduplication-window", 3_600_000));
        }
        publish("q", 3);

        for (String route : List.of("q parked", "parked q", "q q")) {
            String[] queues = route.split(" ", -1);
            String move = "{\"exchange\": \"amq.default\", \"routing_key\": \"" + queues[1] + "\", \"count\": 3}";
            Api.of(broker).post("queues/%2f/" + queues[0] + "/move", move).expect(200);
            assertThat(channel.messageCount(queues[1])).as(route).isEqualTo(3);
        }

        publish("q", 3);
        assertThat(Api.of(broker)
                        .get("overview")
                        .json()
                        .at("/message_drops/duplicate")
                        .asInt())
                .isEqualTo(3);
        assertThat(channel.basicGet("q", true).getProps().getHeaders()).containsOnlyKeys("x-copy-mark");
    }

    @Test
    void aDuplicateIsEnqueuedWhileTheOriginalsAcknowledgementIsUncommittedAndDroppedAfterwards() throws Exception {
        channel.queueDeclare("q", true, false, false, Map.of("x-deduplication-window", 3_600_000));
        publish("q", 1);
        Channel consumer = connection.createChannel();
        consumer.txSelect();
        consumer.basicAck(consumer.basicGet("q", false).getEnvelope().getDeliveryTag(), false);

        publish("q", 1);
        consumer.txCommit();
        publish("q", 1);

        assertThat(channel.messageCount("q")).isOne();
    }

    @Test
    void aQueueThatNamesAHeaderIgnoresAllOtherIds() throws Exception {
        Map<String, Object> arguments = Map.of("x-deduplication-window", 3_600_000, "x-deduplication-header", "order");
        channel.queueDeclare("q", true, false, false, arguments);
        publish("q", Map.of("order", 17));
        stop();
        start();

        publish("q", Map.of("order", "17"));
        assertThat(channel.messageCount("q")).isOne();
        publish("q", Map.of("order", 18));
        publish("q", Map.of("x-deduplication-header", "17"));
        publish("q", Map.of("x-deduplication-header", "17"));
        assertThat(channel.messageCount("q")).isEqualTo(4);

        channel.basicGet("q", false);
        publish("q", Map.of("order", 17));
        publish("q", Map.of("order", 18));
        assertThat(channel.messageCount("q")).as("with the holder's copy").isEqualTo(4);
    }

    /** Publishes a message with these headers. All messages have the same message id. */
    private void publish(String queue, Map<String, Object> headers) throws Exception {
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .messageId("same")
                .headers(headers)
                .deliveryMode(2)
                .build();
        channel.basicPublish("", queue, properties, new byte[1]);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    @Test
    void theDeduplicationHeadersNameMustBeAStringOf1To255Bytes() {
        for (Object name : List.of("", "x".repeat(256), true, new byte[] {1}, List.of("a"))) {
            Map<String, Object> arguments = Map.of("x-deduplication-header", name);
            assertThatThrownBy(() -> connection.createChannel().queueDeclare("q", true, false, false, arguments))
                    .cause()
                    .hasMessageContainingAll("406", "x-deduplication-header", "a name of 1 to 255 bytes");
        }
    }

    @Test
    void anInvalidWindowIsRefusedAndDeduplicationArgumentsWithoutEffectGetAHint() throws Exception {
        for (Object window : List.of(0, -1, "soon", 1.5, true, Long.MAX_VALUE)) {
            Map<String, Object> arguments = Map.of("x-deduplication-window", window);
            assertThatThrownBy(() -> connection.createChannel().queueDeclare("q", true, false, false, arguments))
                    .cause()
                    .hasMessageContainingAll("406", "x-deduplication-window", "from 1 to 315360000000");
        }
        channel.queueDeclare("q", true, false, false, Map.of("x-message-deduplication", true));

        assertThat(document("q").toString()).contains("set x-deduplication-window");
        channel.queueDeclare("named", true, false, false, Map.of("x-deduplication-header", "order"));
        assertThat(document("named").toString()).contains("the queue has no deduplication window");
    }
}
