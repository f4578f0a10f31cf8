package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages are moved to an exchange unchanged and in order. A message that cannot be moved stays in its place. */
class MoveTest {
    @TempDir
    private Path folder = Path.of("");

    private JumpMq broker;
    private Api api;
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void start() throws Exception {
        broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .dataDirectory(folder)
                .start();
        api = Api.of(broker);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.queueDeclare("from", true, false, false, null);
        channel.queueDeclare("to", true, false, false, Map.of("x-max-length", 4, "x-overflow", "reject-publish"));
        channel.exchangeDeclare("x", "topic", true);
        channel.queueBind("to", "x", "k.#");
    }

    @AfterEach
    void stop() throws Exception {
        connection.close();
        broker.close();
    }

    /** Publishes one message with each routing key to the source queue, through a fanout exchange. */
    private void publish(String... keys) throws Exception {
        channel.exchangeDeclare("in", "fanout", true);
        channel.queueBind("from", "in", "");
        for (String key : keys) {
            BasicProperties properties = new BasicProperties.Builder()
                    .deliveryMode(2)
                    .messageId(key)
                    .headers(Map.of("n", 7L))
                    .build();
            channel.basicPublish("in", key, properties, key.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private JsonNode move(String how) {
        return api.post("queues/%2f/from/move", how).expect(200).json();
    }

    private List<String> drain(String queue) throws Exception {
        List<String> bodies = new ArrayList<>();
        for (GetResponse got = channel.basicGet(queue, true); got != null; got = channel.basicGet(queue, true)) {
            bodies.add(new String(got.getBody(), UTF_8));
        }
        return bodies;
    }

    @Test
    void aMoveIntoAnElasticQueueKeepsEachKeyUnlessItIsTheNameOfAQueue() throws Exception {
        channel.queueDeclare("elastic", true, false, false, Map.of("x-queue-type", "elastic"));
        channel.queueDeclare("second", true, false, false, Map.of("x-queue-type", "elastic"));
        channel.basicPublish("", "from", null, new byte[0]);
        publish("k.1", "to");
        String how = "{\"exchange\":\"amq.default\",\"routing_key\":\"%s\",\"count\":%d}";
        move(how.formatted("elastic", 2));
        api.post("queues/%2f/elastic/move", how.formatted("second", 2)).expect(200);
        move(how.formatted("second", 1));

        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            keys.add(channel.basicGet("second", true).getEnvelope().getRoutingKey());
        }
        assertThat(keys).containsExactlyInAnyOrder("second", "k.1", "to");
    }

    @Test
    void messagesKeepTheirKeysOnTheirWayThroughAClassicQueue() throws Exception {
        channel.queueDeclare("elastic", true, false, false, Map.of("x-queue-type", "elastic"));
        publish("k.1", "k.2");
        String how = "{\"exchange\":\"amq.default\",\"routing_key\":\"%s\",\"count\":2}";
        move(how.formatted("elastic"));
        api.post("queues/%2f/elastic/move", how.formatted("to")).expect(200);
        api.post("queues/%2f/to/move", how.formatted("elastic")).expect(200);

        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            keys.add(channel.basicGet("elastic", true).getEnvelope().getRoutingKey());
        }
        assertThat(keys).containsExactlyInAnyOrder("k.1", "k.2");
    }

    @Test
    void aMoveStopsAtAMessageThatTheDefaultExchangeWouldReturnToItsQueue() throws Exception {
        channel.basicPublish("", "from", null, new byte[0]);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);

        JsonNode answer = move("{\"exchange\":\"amq.default\",\"count\":10}");

        assertThat(answer.path("moved").asInt()).isZero();
        assertThat(answer.path("stopped").asText()).contains("back to this queue");
    }

    @Test
    void messagesAreMovedInOrderWithTheirProperties() throws Exception {
        publish("k.1", "k.2", "k.3");
        JsonNode answer = move("{\"exchange\":\"x\",\"count\":2}");
        assertThat(answer.path("moved").asInt()).isEqualTo(2);
        assertThat(answer.path("stopped").isNull()).isTrue();
        assertThat(channel.messageCount("from")).isEqualTo(1);
        GetResponse first = channel.basicGet("to", true);
        assertThat(first.getEnvelope().getExchange()).isEqualTo("x");
        assertThat(first.getEnvelope().getRoutingKey()).isEqualTo("k.1");
        assertThat(first.getProps().getMessageId()).isEqualTo("k.1");
        assertThat(first.getProps().getDeliveryMode()).isEqualTo(2);
        assertThat(first.getProps().getHeaders()).containsEntry("n", 7L);
        assertThat(drain("to")).containsExactly("k.2");
        assertThat(move("{\"exchange\":\"amq.default\",\"routing_key\":\"to\",\"count\":1000}")
                        .path("moved")
                        .asInt())
                .isEqualTo(1);
        assertThat(drain("to")).containsExactly("k.3");
    }

    @Test
    void aMoveSaysWhyItLeavesMessagesThatTheQueueWithholds() throws Exception {
        channel.queueDeclare("elastic", true, false, false, Map.of("x-queue-type", "elastic"));
        channel.queueBind("elastic", "amq.fanout", "");
        for (String key : List.of("k.1", "k.2", "k.1")) {
            channel.basicPublish("amq.fanout", key, null, key.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        api.post("queues/%2f/elastic/keys/pause", "{\"key\":\"k.1\"}").expect(204);
        String how = "{\"exchange\":\"x\",\"count\":10}";

        JsonNode answer = api.post("queues/%2f/elastic/move", how).expect(200).json();
        assertThat(answer.path("moved").asInt()).isOne();
        assertThat(answer.path("stopped").asText()).contains("withholds its remaining messages (2)");

        api.post("queues/%2f/elastic/keys/resume", "{\"key\":\"k.1\"}").expect(204);
        answer = api.post("queues/%2f/elastic/move", how).expect(200).json();
        assertThat(answer.path("moved").asInt()).isEqualTo(2);
        assertThat(answer.path("stopped").isNull()).isTrue();
    }

    @Test
    void anUnroutableMessageStopsTheMoveAndStaysInItsPlace() throws Exception {
        publish("k.1", "other", "k.2");
        JsonNode answer = move("{\"exchange\":\"x\",\"count\":10}");
        assertThat(answer.path("moved").asInt()).isEqualTo(1);
        assertThat(answer.path("stopped").asText()).isEqualTo("no queue takes it from there");
        assertThat(drain("from")).containsExactly("other", "k.2");
        assertThat(drain("to")).containsExactly("k.1");
    }

    @Test
    void aFailedMoveDoesNotCountTowardsTheDeliveryLimit() throws Exception {
        channel.queueDelete("from");
        channel.queueDeclare("from", true, false, false, Map.of("x-queue-type", "quorum", "x-delivery-limit", 0));
        channel.basicPublish("", "from", null, "stays".getBytes(UTF_8));
        assertThat(channel.messageCount("from")).isOne();

        move("{\"exchange\":\"x\",\"count\":1}");

        assertThat(drain("from")).containsExactly("stays");
    }

    @Test
    void aFullTargetQueueStopsTheMove() throws Exception {
        publish("k.1", "k.2", "k.3", "k.4", "k.5", "k.6");
        JsonNode answer = move("{\"exchange\":\"x\",\"count\":10}");
        assertThat(answer.path("moved").asInt()).isEqualTo(4);
        assertThat(answer.path("stopped").asText()).contains("full");
        assertThat(drain("from")).containsExactly("k.5", "k.6");
        assertThat(drain("to")).containsExactly("k.1", "k.2", "k.3", "k.4");
    }

    @Test
    void aMessageThatAnEarlierMoveHasLeftInOneOfItsQueuesIsFlaggedAsRedelivered() throws Exception {
        channel.queueDeclare("healthy", true, false, false, null);
        channel.queueBind("healthy", "x", "k.5");
        publish("k.1", "k.2", "k.3", "k.4", "k.5");
        move("{\"exchange\":\"x\",\"count\":10}");
        drain("to");

        move("{\"exchange\":\"x\",\"count\":10}");

        assertThat(channel.basicGet("healthy", true).getEnvelope().isRedeliver())
                .isFalse();
        assertThat(channel.basicGet("healthy", true).getEnvelope().isRedeliver())
                .isTrue();
    }

    @Test
    void theUserMustReadTheQueueAndWriteToTheExchange() throws Exception {
        publish("k.1", "k.2");
        api.put("users/bob", "{\"password\":\"b\",\"tags\":\"management\"}").expect(201);
        Api bob = api.as("bob", "b");
        String how = "{\"exchange\":\"x\",\"count\":10}";
        permit("^from$", "^to$");
        bob.post("queues/%2f/from/move", how).expect(401);
        permit("^to$", "^x$");
        bob.post("queues/%2f/from/move", how).expect(401);
        permit("^from$", "^x$");
        api.put("topic-permissions/%2f/bob", "{\"exchange\":\"x\",\"write\":\"^k.1\",\"read\":\"\"}")
                .expect(201);
        JsonNode answer = bob.post("queues/%2f/from/move", how).expect(200).json();
        assertThat(answer.path("moved").asInt()).isEqualTo(1);
        assertThat(answer.path("stopped").asText()).contains("bob");
        api.post("queues/%2f/from/move", "{\"exchange\":\"none\",\"count\":1}").expect(404);
        api.post("queues/%2f/from/move", "{\"exchange\":\"x\",\"count\":0}").expect(400);
        assertThat(drain("from")).containsExactly("k.2");
    }

    private void permit(String read, String write) {
        api.put("permissions/%2f/bob", "{\"configure\":\"\",\"write\":\"" + write + "\",\"read\":\"" + read + "\"}");
    }
}
