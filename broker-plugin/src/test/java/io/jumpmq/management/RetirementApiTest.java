package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The queue {@code old} has one message, and retires from the ring {@code x}. */
@Tag("slow")
class RetirementApiTest {
    private static final String PATH = "rings/%2F/x/retirements";
    private static final String OLD = "{\"queues\": [\"old\"]}";
    private static final AMQP.BasicProperties PROPERTIES = new AMQP.BasicProperties.Builder()
            .expiration("600000")
            .messageId("id")
            .userId("guest")
            .build();

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void declare() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.exchangeDeclare("x", "x-consistent-hash");
        channel.queueDeclare("old", true, false, false, null);
        channel.queueDeclare("new", true, false, false, Map.of("x-deduplication-window", 60_000));
        channel.queueBind("old", "x", "1");
        channel.basicPublish("x", "key", PROPERTIES, new byte[] {7});
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        channel.queueBind("new", "x", "1");
        await().until(() -> api.get("rings/%2F/x").json().path("waits").isEmpty());
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    @Test
    void aMovedMessageKeepsItsPropertiesBodyAndRoutingKey() throws Exception {
        assertThat(api.post(PATH, OLD).expect(200).json().at("/0/queue").asText())
                .isEqualTo("old");
        await().until(() -> api.get(PATH).json().isEmpty());

        GetResponse moved = channel.basicGet("new", true);
        assertThat(moved.getProps().getHeaders()).containsOnlyKeys("x-copy-mark"); // The delivery has added it.
        assertThat(moved.getProps().builder().headers(null).build()).isEqualTo(PROPERTIES);
        assertThat(moved.getBody()).containsExactly(7);
        assertThat(moved.getEnvelope())
                .extracting("exchange", "routingKey", "redeliver")
                .containsExactly("x", "key", false);
    }

    @Test
    void aDeferredBindingIsListedAndCanBeDeleted() throws Exception {
        GetResponse held = channel.basicGet("old", false);
        api.post(PATH, OLD).expect(200);
        channel.queueBind("old", "x", "2");
        assertThat(api.get(PATH).json().at("/0/bind_deferred").asBoolean()).isTrue();

        for (String list : List.of(
                "bindings", "bindings/%2F/e/x/q/old", "queues/%2F/old/bindings", "exchanges/%2F/x/bindings/source")) {
            assertThat(api.get(list).json())
                    .as(list)
                    .filteredOn(binding -> binding.path("deferred").asBoolean())
                    .extracting(binding -> binding.path("routing_key").asText())
                    .containsExactly("2");
        }

        api.delete("bindings/%2F/e/x/q/new/2").expect(404);
        api.delete("bindings/%2F/e/x/q/old/2").expect(204);
        channel.basicAck(held.getEnvelope().getDeliveryTag(), false);

        await().until(() -> api.get(PATH).json().isEmpty());
        assertThat(api.get("rings/%2F/x").json().path("destinations")).hasSize(1);
    }

    @Test
    void aRetiringQueueIsNotEmptyWhileItsMoveHoldsMessages() throws Exception {
        String full = "{\"pattern\": \"new\", \"definition\": {\"max-length\": 0, \"overflow\": \"reject-publish\"}}";
        api.put("policies/%2F/full", full).expect(201);
        api.post(PATH, OLD).expect(200);
        await().until(() -> channel.messageCount("old") == 0);

        api.delete("queues/%2F/old?if-empty=true").expect(400);

        api.delete("policies/%2F/full").expect(204);
        await().until(() -> channel.messageCount("new") == 1);
    }

    @Test
    void anExportHasTheDeferredBindingAndCanBeImportedTwice() throws Exception {
        channel.exchangeDeclare("durable", "x-consistent-hash", true);
        channel.queueUnbind("old", "x", "1");
        channel.queueBind("old", "durable", "1");
        channel.queueBind("new", "durable", "1");
        channel.basicGet("old", false);
        api.post("rings/%2F/durable/retirements", OLD).expect(200);
        channel.queueBind("old", "durable", "2");
        String export = api.get("definitions").expect(200).text();

        try (JumpMq other =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            Api restored = Api.of(other);
            for (int i = 0; i < 2; i++) {
                restored.post("definitions", export).expect(204);
                assertThat(restored.get("bindings/%2F/e/durable/q/old").json())
                        .extracting(binding -> binding.path("routing_key").asText())
                        .containsExactly("2");
                assertThat(restored.get("rings/%2F/durable")
                                .json()
                                .path("bucket_count")
                                .asInt())
                        .isEqualTo(3);
            }
        }
    }

    @Test
    void badRequestsChangeNothing() {
        api.post(PATH, "{\"queues\": \"old\"}").expect(400);
        api.post(PATH, "{\"queues\": [\"old\", \"missing\"]}").expect(404);
        api.post(PATH, "{\"queues\": [\"old\"], \"if_epoch\": 1}").expect(412);
        api.post("rings/%2F/missing/retirements", OLD).expect(404);
        api.delete(PATH + "/old").expect(404);
        assertThat(api.get("rings/%2F/x").json().path("destinations")).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"^x$,.*,queue 'old'", "old,.*,exchange 'x'", ".*,^x$,queue 'old'", ".*,old,exchange 'x'"})
    void retiringNeedsPermissionsOnBothTheQueueAndTheExchange(String read, String write, String refused) {
        api.put("users/u", "{\"password\": \"p\", \"tags\": \"management\"}");
        api.put(
                "permissions/%2F/u",
                "{\"configure\": \"\", \"read\": \"%s\", \"write\": \"%s\"}".formatted(read, write));

        assertThat(api.as("u", "p").post(PATH, OLD).text()).contains(refused, "refused");
        assertThat(api.get(PATH).json()).isEmpty();
    }
}
