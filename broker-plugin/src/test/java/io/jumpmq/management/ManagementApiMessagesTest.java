package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Publishing, fetching and tracing messages. */
class ManagementApiMessagesTest extends ManagementApiScenario {
    private static final String DIRECT = "exchanges/%2f/amq.direct";

    @Test
    void aPublishThatAFullQueueRejectsGets400() {
        String queue = queueWith("{\"arguments\":{\"x-max-length\":0,\"x-overflow\":\"reject-publish\"}}");

        api.post(
                        "exchanges/%2f/amq.default/publish",
                        "{\"properties\":{},\"routing_key\":\"" + queue
                                + "\",\"payload\":\"x\",\"payload_encoding\":\"string\"}")
                .expect(400);
    }

    @Test
    void aPublishedMessageCanBeFetched() {
        String queue = queue();
        assertThat(publish("amq.default", queue, "grüße").path("routed").asBoolean())
                .isTrue();
        assertThat(publish("amq.default", Api.unique("nobody"), "x")
                        .path("routed")
                        .asBoolean())
                .isFalse();
        JsonNode got = get(queue, "ack_requeue_true");
        assertThat(got.path("payload").asText()).isEqualTo("grüße");
        assertThat(got.path("payload_encoding").asText()).isEqualTo("string");
        assertThat(got.path("payload_bytes").asInt()).isEqualTo("grüße".getBytes(UTF_8).length);
        assertThat(got.path("exchange").asText()).isEmpty();
        assertThat(got.path("routing_key").asText()).isEqualTo(queue);
        assertThat(got.path("properties").path("delivery_mode").asInt()).isEqualTo(2);
        assertThat(got.path("properties").path("headers").path("n").asInt()).isEqualTo(1);
        assertThat(got.path("redelivered").asBoolean()).isFalse();
        assertThat(get(queue, "ack_requeue_false").path("redelivered").asBoolean())
                .isTrue();
        assertThat(get(queue, "ack_requeue_false").isMissingNode()).isTrue();
    }

    private JsonNode get(String queue, String ackMode) {
        return api.post(
                        "queues/%2f/" + queue + "/get",
                        "{\"count\":1,\"ackmode\":\"" + ackMode + "\",\"encoding\":\"auto\",\"truncate\":50000}")
                .expect(200)
                .json()
                .path(0);
    }

    @Test
    void aBinaryPayloadIsReturnedAsBase64AndTruncatedOnRequest() {
        String queue = queue();
        api.post(
                        "exchanges/%2f/amq.default/publish",
                        "{\"properties\":{},\"routing_key\":\"" + queue
                                + "\",\"payload\":\"/wABAg==\",\"payload_encoding\":\"base64\"}")
                .expect(200);
        JsonNode whole = get(queue, "ack_requeue_true");
        assertThat(whole.path("payload").asText()).isEqualTo("/wABAg==");
        assertThat(whole.path("payload_encoding").asText()).isEqualTo("base64");
        JsonNode cut = api.post(
                        "queues/%2f/" + queue + "/get",
                        "{\"count\":5,\"ackmode\":\"reject_requeue_false\",\"encoding\":\"base64\",\"truncate\":2}")
                .expect(200)
                .json();
        assertThat(cut).hasSize(1);
        assertThat(cut.get(0).path("payload").asText()).isEqualTo("/wA=");
        assertThat(cut.get(0).path("payload_bytes").asInt()).isEqualTo(4);
    }

    @Test
    void missingFieldsAreNamed() {
        String queue = queue();
        assertThat(api.post("queues/%2f/" + queue + "/get", "{\"count\":1}")
                        .expect(400)
                        .json()
                        .path("reason")
                        .asText())
                .contains("key_missing,ackmode")
                .contains("key_missing,encoding");
        assertThat(api.post(DIRECT + "/publish", "{\"routing_key\":\"k\"}")
                        .expect(400)
                        .json()
                        .path("reason")
                        .asText())
                .contains("key_missing,payload");
        assertThat(api.put("queues/%2f/" + queue, "{\"durable\":")
                        .expect(400)
                        .json()
                        .path("reason")
                        .asText())
                .isEqualTo("not_json");
    }

    @Test
    void aMissingNullOrUndefinedBodyCountsAsAnEmptyObject() {
        for (String nothing : List.of("", "null", "undefined")) {
            String vhost = Api.unique("v");
            made.add("vhosts/" + vhost);
            api.put("vhosts/" + vhost, nothing).expect(201);
            api.put("queues/" + vhost + "/q", nothing).expect(201);
        }
        assertThat(api.put("permissions/%2f/guest", "null")
                        .expect(400)
                        .json()
                        .path("reason")
                        .asText())
                .contains("key_missing,configure");
        api.put("queues/%2f/" + Api.unique("q"), "nul").expect(400);
    }

    @Test
    void theFirehoseTracesPublishesAndDeliveries() throws Exception {
        String queue = queue();
        String firehose = queue();
        api.post("bindings/%2f/e/amq.rabbitmq.trace/q/" + firehose, "{\"routing_key\":\"#\"}")
                .expect(201);
        api.post("bindings/%2f/e/amq.topic/q/" + queue, "{\"routing_key\":\"a." + queue + "\"}")
                .expect(201);
        try (Connection connection = Api.connect("management test")) {
            Channel channel = connection.createChannel();
            channel.basicPublish("amq.topic", "a." + queue, null, "untold".getBytes(UTF_8));
            fetched(channel, queue);
            api.put("vhosts/%2f", "{\"tracing\":true}").expect(204);
            assertThat(api.get("vhosts/%2f").json().path("tracing").asBoolean()).isTrue();
            channel.basicPublish(
                    "amq.topic",
                    "a." + queue,
                    new AMQP.BasicProperties.Builder()
                            .contentType("text/plain")
                            .priority(3)
                            .headers(Map.of("h", 1, "CC", List.of("c"), "BCC", List.of("b")))
                            .build(),
                    "told".getBytes(UTF_8));
            fetched(channel, queue);
            Map<String, Object> published = told(channel, firehose, "publish.amq.topic");
            assertThat(published)
                    .containsEntry("channel", channel.getChannelNumber())
                    .containsOnlyKeys(
                            "exchange_name",
                            "routing_keys",
                            "properties",
                            "node",
                            "vhost",
                            "connection",
                            "channel",
                            "user",
                            "routed_queues");
            assertThat(published.get("exchange_name")).hasToString("amq.topic");
            assertThat(published.get("routing_keys")).hasToString("[a." + queue + ", c, b]");
            assertThat(published.get("routed_queues")).hasToString("[" + queue + "]");
            assertThat(published.get("vhost")).hasToString("/");
            assertThat(published.get("user")).hasToString("guest");
            assertThat(api.get("nodes").json().findValuesAsText("name"))
                    .contains(String.valueOf(published.get("node")));
            assertThat(String.valueOf(published.get("connection")))
                    .matches("127\\.0\\.0\\.1:\\d+ -> 127\\.0\\.0\\.1:\\d+");
            Map<?, ?> properties = (Map<?, ?>) Objects.requireNonNull(published.get("properties"));
            assertThat(properties.get("content_type")).hasToString("text/plain");
            assertThat(properties.get("priority")).isEqualTo(3);
            assertThat(((Map<?, ?>) Objects.requireNonNull(properties.get("headers")))
                            .keySet().stream().map(String::valueOf))
                    .containsExactlyInAnyOrder("h", "CC");
            Map<String, Object> delivered = told(channel, firehose, "deliver." + queue);
            assertThat(delivered).containsEntry("redelivered", 0).doesNotContainKey("routed_queues");
            api.put("vhosts/%2f", "{\"tracing\":false}").expect(204);
            channel.basicPublish("amq.topic", "a." + queue, null, "untold".getBytes(UTF_8));
            fetched(channel, queue);
            assertThat(channel.basicGet(firehose, true)).isNull();
        } finally {
            api.put("vhosts/%2f", "{\"tracing\":false}");
        }
    }

    private static GetResponse fetched(Channel channel, String queue) {
        return Awaitility.await()
                .pollInterval(Duration.ofMillis(10))
                .until(() -> channel.basicGet(queue, true), Objects::nonNull);
    }

    private static Map<String, Object> told(Channel channel, String firehose, String key) {
        GetResponse told = fetched(channel, firehose);
        assertThat(told.getEnvelope().getExchange()).isEqualTo("amq.rabbitmq.trace");
        assertThat(told.getEnvelope().getRoutingKey()).isEqualTo(key);
        assertThat(new String(told.getBody(), UTF_8)).isEqualTo("told");
        return told.getProps().getHeaders();
    }
}
