package io.jumpmq.app;

import static io.jumpmq.app.ShovelSite.PARAMETER;
import static io.jumpmq.app.ShovelSite.STATUS;
import static io.jumpmq.app.ShovelSite.numbers;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Delivery;
import io.jumpmq.management.Api;
import io.jumpmq.session.ConnectionSettings;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Date;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a shovel takes from a source over a connection, what that costs the source, and what the connection passes on.
 * The shovel runs {@code here}, with 2 MiB for its connections' messages. Its destination is the queue "b".
 */
@Tag("slow")
class RemoteShovelFlowTest {
    private static final int MEMORY_BYTES = 2 << 20;
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final int LARGE_BYTES = 400_000;
    private static final String A_TO_B = "'src-queue': 'a', 'dest-queue': 'b'";
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private ShovelSite here;
    private ShovelSite there;
    private int herePort;
    private int therePort;

    @BeforeEach
    void start() throws Exception {
        JumpMq own = started(builder()
                .connectionMemory(MEMORY_BYTES)
                .connections(new ConnectionSettings(131_072, 2047, 60, MAX_MESSAGE_BYTES, 10_000, 30_000, 0, true, 0))
                .start());
        JumpMq other = started(builder().start());
        here = started(new ShovelSite(own.uri(), Api.of(own)));
        there = started(new ShovelSite(other.uri(), Api.of(other)));
        herePort = own.port();
        therePort = other.port();
        here.queue("b", Map.of());
    }

    private static JumpMq.Builder builder() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).threads(1);
    }

    private <T extends AutoCloseable> T started(T part) {
        started.push(part);
        return part;
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable part : started) {
            part.close();
        }
    }

    private static String uri(int port) {
        return "amqp://guest:guest@127.0.0.1:" + port;
    }

    private void pull(String keys) {
        ShovelSite.declare(here.api, uri(therePort), "amqp://", A_TO_B + keys);
    }

    private void limitDestination(int messages) {
        here.api.put("policies/%2F/full", """
            {"pattern": "^b$", "definition": {"max-length": %d, "overflow": "reject-publish"}}""".formatted(messages));
    }

    private void publish(ShovelSite site, int from, int to, int bodyBytes) throws Exception {
        for (int i = from; i < to; i++) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .messageId(Integer.toString(i))
                    .build();
            site.channel.basicPublish("", "a", properties, new byte[bodyBytes]);
        }
        site.channel.waitForConfirmsOrDie(30_000);
    }

    /** Takes the messages with these ids in their order, and returns how many failures the source counted for each. */
    private static List<Long> failures(ShovelSite site, String queue, int from, int to) throws IOException {
        List<Long> failures = new ArrayList<>();
        for (int i = from; i < to; i++) {
            AMQP.BasicProperties properties = site.next(queue).getProps();
            assertThat(properties.getMessageId()).isEqualTo(Integer.toString(i));
            Map<String, Object> headers = properties.getHeaders();
            failures.add(headers != null && headers.get("x-delivery-count") instanceof Number n ? n.longValue() : 0L);
        }
        return failures;
    }

    private void deleteShovel() {
        here.api.delete(PARAMETER).expect(204);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void aFullDestinationLeavesNoMoreMessagesUnacknowledgedThanItHasAccepted(int capacity) throws Exception {
        there.queue("a", QUORUM);
        publish(there, 0, 100, 10);
        limitDestination(capacity);
        pull("");
        here.awaitReady("b", capacity);
        here.awaitStatus("state", "flow");
        deleteShovel();

        there.awaitReady("a", 100 - capacity);
        assertThat(failures(there, "a", capacity, 100))
                .filteredOn(count -> count > 0)
                .hasSizeBetween(1, capacity + 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "single active", "auto-delete"})
    void thePrefetchGrowsToItsLimitAndKeepsTheOrder(String kind) throws Exception {
        Map<String, Object> arguments = switch (kind) {
            case "quorum" -> QUORUM;
            case "single active" -> Map.of("x-single-active-consumer", true);
            default -> Map.of();
        };
        there.channel.queueDeclare("a", true, false, kind.equals("auto-delete"), arguments);
        publish(there, 0, 300, 10);
        limitDestination(200);
        pull(", 'src-prefetch-count': 20");
        here.awaitReady("b", 200);
        there.awaitReady("a", 80);
        assertThat(there.channel.consumerCount("a")).isEqualTo(1);

        assertThat(failures(here, "b", 0, 300)).containsOnly(0L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aSingleActiveConsumerKeepsItsRoleWhileItsPrefetchGrowsAndItsMemoryRunsOut(String type) throws Exception {
        there.queue("a", Map.of("x-queue-type", type, "x-single-active-consumer", true));
        limitDestination(100);
        pull(", 'src-prefetch-count': 20");
        List<Delivery> standby = there.consumeBesideShovel("a", 10);
        publish(there, 0, 100, 10);
        publish(there, 100, 110, LARGE_BYTES);
        publish(there, 110, 150, 10);
        await().until(() -> !standby.isEmpty()
                || here.api.get(STATUS).json().path("pending").asInt() == 3);
        assertThat(standby).isEmpty();

        limitDestination(1_000);
        assertThat(failures(here, "b", 0, 150)).allMatch(count -> count <= 1);
        assertThat(standby).isEmpty();
    }

    @Test
    void aSingleActiveConsumerKeepsItsRoleWithoutThePermissionToLookUpItsQueue() throws Exception {
        there.queue("a", Map.of("x-single-active-consumer", true));
        there.api.put("users/reader", "{\"password\": \"p\", \"tags\": \"\"}").expect(201);
        there.api.put("permissions/%2F/reader", "{\"configure\": \"\", \"write\": \"\", \"read\": \".*\"}");
        String source = uri(therePort).replace("guest:guest", "reader:p");
        ShovelSite.declare(here.api, source, "amqp://", A_TO_B + ", 'src-predeclared': true");
        List<Delivery> standby = there.consumeBesideShovel("a", 10);
        there.publish("", "a", 0, 20);

        await().until(() -> !standby.isEmpty() || here.channel.messageCount("b") == 20);
        assertThat(standby).isEmpty();
    }

    @Test
    void aShovelTakesNoPrecedenceOverTheOtherConsumersOfAnOrdinaryQueue() throws Exception {
        there.queue("a", Map.of());
        pull("");
        List<Delivery> other = there.consumeBesideShovel("a", 1_000);
        for (int i = 0; i < 20; i++) {
            there.publish("", "a", i, i + 1);
            int published = i + 1;
            await().pollInterval(Duration.ofMillis(10))
                    .until(() -> other.size() + here.channel.messageCount("b") == published);
        }
        assertThat(other).hasSizeGreaterThanOrEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorum", "auto-delete", "one channel"})
    void largeMessagesAfterSmallOnesStayWithinTheMemoryAndAreRequeuedAtMostOnce(String kind) throws Exception {
        boolean autoDelete = kind.equals("auto-delete");
        there.channel.queueDeclare("a", true, false, autoDelete, autoDelete ? Map.of() : QUORUM);
        publish(there, 0, 100, 10);
        publish(there, 100, 110, LARGE_BYTES);
        publish(there, 110, 150, 10);
        limitDestination(100);
        String query = kind.equals("one channel") ? "?channel_max=1" : "";
        ShovelSite.declare(here.api, uri(therePort) + query, "amqp://", A_TO_B + ", 'src-prefetch-count': 20");
        there.awaitReady("a", 30);
        here.awaitStatus("pending", "3");

        limitDestination(1_000);
        assertThat(failures(here, "b", 0, 150)).allMatch(count -> count <= 1);
        assertThat(here.awaitStatus("forwarded", "150").path("reason").asText()).isEmpty();
    }

    @Test
    void aShovelThatLostItsSourceConsumesAgainOnlyOnceItsDestinationAcceptsAMessage() throws Exception {
        there.queue("a", QUORUM);
        publish(there, 0, 3, 10);
        limitDestination(0);
        pull("");
        JsonNode since = here.awaitStatus("state", "flow").get("timestamp");

        for (JsonNode connection : there.api.get("connections").json()) {
            if (connection.toString().contains("hovel")) {
                there.api
                        .delete("connections/"
                                + Api.encoded(connection.get("name").asText()))
                        .expect(204);
            }
        }
        await().until(
                        () -> here.api.get(STATUS).json(),
                        status ->
                                status.path("state").asText().equals("flow") && !since.equals(status.get("timestamp")));
        assertThat(there.channel.consumerCount("a")).isZero();
        limitDestination(10);

        here.awaitReady("b", 4);
        assertThat(here.next("b").getEnvelope().isRedeliver()).isFalse();
        assertThat(here.next("b").getEnvelope().isRedeliver()).as("the repeat").isTrue();
        assertThat(failures(here, "b", 1, 3)).containsOnly(0L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void aQueueWhoseMessagesCameFromAStreamIsNotTakenForOne(String type) throws Exception {
        there.queue("a", Map.of("x-queue-type", type));
        there.publishWithStreamOffsets("a", 100);
        pull("");

        assertThat(here.take("b", 100)).isEqualTo(numbers(0, 100));
    }

    /** With one channel, the shovel takes a queue for a stream if its messages have offsets. */
    @Test
    void aStreamsOffsetOutlastsAConnectionAndARestartButNotTheShovel() throws Exception {
        AmqpRelay relay = started(new AmqpRelay(therePort, (frame, client) -> client.write(frame)));
        String source = uri(relay.port()) + "?channel_max=1";
        there.queue("a", Map.of());
        there.publishWithStreamOffsets("a", 20);
        ShovelSite.declare(here.api, source, "amqp://", A_TO_B);
        here.awaitStatus("forwarded", "20");
        await().until(() ->
                there.api.get("queues/%2F/a").json().path("messages").asInt(-1) == 0);
        assertThat(relay.connections())
                .as("a record does not restart the shovel")
                .isEqualTo(1);

        relay.disconnect();
        awaitOffset(relay, 2, "20");
        here.api.delete(STATUS + "/restart").expect(204);
        awaitOffset(relay, 3, "20");
        assertThat(here.api.get(PARAMETER).text()).doesNotContain("offset");

        deleteShovel();
        ShovelSite.declare(here.api, source, "amqp://", A_TO_B);
        awaitOffset(relay, 4, "");
    }

    /** Waits until the shovel has made this many connections, and consumes from this offset. */
    private void awaitOffset(AmqpRelay relay, int connections, String offset) {
        await().until(() -> relay.connections() >= connections);
        await().untilAsserted(() -> assertThat(there.api.get("consumers").json())
                .extracting(
                        consumer -> consumer.at("/arguments/x-stream-offset").asText())
                .containsExactly(offset));
    }

    @Test
    void aShovelWaitsWhileAnotherHoldsTheMemory() throws Exception {
        there.queue("a", QUORUM);
        there.queue("first", Map.of());
        here.queue("full", Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        there.channel.basicPublish("", "first", null, new byte[MAX_MESSAGE_BYTES]);
        here.api.put("parameters/shovel/%2F/first", """
            {"value": {"src-uri": "%s", "src-queue": "first", "dest-uri": "amqp://", "dest-queue": "full"}}""".formatted(uri(therePort)));
        await().until(() ->
                here.api.get("shovels/vhost/%2F/first").json().path("pending").asInt() == 1);
        publish(there, 0, 3, MAX_MESSAGE_BYTES);
        pull("");
        here.awaitStatus("state", "blocked");

        here.api.delete("parameters/shovel/%2F/first").expect(204);
        assertThat(failures(here, "b", 0, 3)).allMatch(count -> count <= 1);
    }

    @Test
    void aMessageThatIsTooLargeStopsTheShovelAfterTheMessagesBeforeIt() throws Exception {
        there.queue("a", QUORUM);
        publish(there, 0, 40, 10);
        publish(there, 40, 41, MAX_MESSAGE_BYTES + 1);
        publish(there, 41, 100, 10);
        pull("");
        here.awaitStatus("reason", "the next message has 1048577 bytes, and max_message_size allows 1048576");

        there.awaitReady("a", 60);
        assertThat(failures(here, "b", 0, 40)).containsOnly(0L);
        assertThat(failures(there, "a", 40, 100)).allMatch(count -> count <= 1);
    }

    @Test
    void aStoppingShovelCountsNoFailureInAnElasticQueue() throws Exception {
        there.queue("a", Map.of("x-queue-type", "elastic"));
        publish(there, 0, 1, 10);
        limitDestination(0);
        pull("");
        here.awaitStatus("state", "flow");
        deleteShovel();

        assertThat(failures(there, "a", 0, 1)).containsExactly(0L);
    }

    @Test
    void aDestinationThatConfirmsOutOfOrderGetsOnlyTheConfirmedMessageAcknowledged() throws Exception {
        AtomicReference<byte[]> confirm = new AtomicReference<>();
        AmqpRelay relay = started(new AmqpRelay(therePort, (frame, client) -> {
            if (AmqpRelay.isMethod(frame, 60, 80)) {
                confirm.set(frame);
            } else {
                client.write(frame);
            }
        }));
        here.queue("a", Map.of());
        there.queue("b", Map.of());
        here.publish("", "a", 0, 3);
        ShovelSite.declare(here.api, "amqp://", uri(relay.port()), A_TO_B);
        there.awaitReady("b", 3);

        ByteBuffer second = ByteBuffer.wrap(await().until(confirm::get, frame -> frame != null));
        second.position(AmqpRelay.PREFIX_BYTES + Integer.BYTES).putLong(2).put((byte) 0);
        relay.send(second.array());
        await().until(() ->
                here.api.get(ShovelSite.STATUS).json().path("forwarded").asInt() > 0);
        deleteShovel();

        await().until(() -> here.channel.messageCount("a") > 0);
        assertThat(here.takeUpTo("a", 2)).containsExactly(0, 2);
    }

    @Test
    void aSourceThatAllowsOneConsumerPerChannelEndsTheConnectionOnlyOnce() throws Exception {
        byte[] notAllowed = ByteBuffer.allocate(19)
                .put((byte) AmqpRelay.METHOD)
                .putShort((short) 0)
                .putInt(11)
                .putInt(10 << 16 | 50) // connection.close, without a text or a method.
                .putShort((short) AMQP.NOT_ALLOWED)
                .put(18, (byte) AMQP.FRAME_END)
                .array();
        Set<OutputStream> consuming = ConcurrentHashMap.newKeySet();
        AmqpRelay relay = started(new AmqpRelay(therePort, (frame, client) -> {
            boolean isSecondConsumer = AmqpRelay.isMethod(frame, 60, 21) && !consuming.add(client);
            client.write(isSecondConsumer ? notAllowed : frame);
        }));
        there.queue("a", Map.of());
        there.publish("", "a", 0, 20);

        ShovelSite.declare(here.api, uri(relay.port()), "amqp://", A_TO_B);

        assertThat(here.takeUpTo("b", 19)).containsExactlyElementsOf(numbers(0, 20));
        assertThat(consuming).as("connections").hasSize(2);
    }

    @Test
    void aDestinationThatConfirmsNothingGetsOnlyAsMuchAsTheMemoryAllows() throws Exception {
        AmqpRelay relay = started(new AmqpRelay(therePort, (frame, client) -> {
            if (!AmqpRelay.isMethod(frame, 60, 80)) {
                client.write(frame);
            }
        }));
        here.queue("a", Map.of());
        there.queue("b", Map.of());
        publish(here, 0, 8, LARGE_BYTES);
        ShovelSite.declare(here.api, "amqp://", uri(relay.port()), A_TO_B);
        here.awaitStatus("state", "flow");
        there.awaitReady("b", 3);
    }

    @Test
    void aStallWithinAFrameDoesNotEndTheConnection() throws Exception {
        AmqpRelay relay = started(new AmqpRelay(therePort, (frame, client) -> {
            client.write(frame, 0, frame.length / 2);
            if (frame[0] == AmqpRelay.BODY) {
                Thread.sleep(1_000); // The stall, which is twice the socket's timeout.
            }
            client.write(frame, frame.length / 2, frame.length - frame.length / 2);
        }));
        there.queue("a", Map.of());
        there.publish("", "a", 0, 1);
        ShovelSite.declare(here.api, uri(relay.port()) + "?heartbeat=2", "amqp://", A_TO_B);
        assertThat(here.take("b", 1)).containsExactly(0);
        assertThat(relay.connections()).isEqualTo(1);
    }

    /** Returns a relay that replaces text in the broker's frames of one type. Each character stands for one byte. */
    private AmqpRelay replacing(int port, int frameType, String text, String replacement) throws IOException {
        return started(new AmqpRelay(port, (frame, client) -> {
            String bytes = new String(frame, ISO_8859_1);
            client.write((frame[0] == frameType ? bytes.replace(text, replacement) : bytes).getBytes(ISO_8859_1));
        }));
    }

    @Test
    void aBinaryRoutingKeyPassesBothConnections() throws Exception {
        String key = "id-\u0080\u00ff";
        there.queue("a", Map.of());
        there.channel.queueBind("a", "amq.fanout", "");
        here.channel.queueBind("b", "amq.fanout", "");
        there.publish("amq.fanout", "id-??", 0, 1);
        String source = uri(replacing(therePort, AmqpRelay.METHOD, "id-??", key).port());
        ShovelSite.declare(here.api, source, uri(herePort), "'src-queue': 'a', 'dest-exchange': 'amq.fanout'");

        String reader = uri(replacing(herePort, AmqpRelay.METHOD, key, "right").port());
        assertThat(started(new ShovelSite(reader, here.api))
                        .next("b")
                        .getEnvelope()
                        .getRoutingKey())
                .isEqualTo("right");
    }

    @Test
    void theHeaderTypeLPassesFromABrokerThatDeliversIt() throws Exception {
        there.queue("a", Map.of());
        Map<String, Object> headers = Map.of("sent", 1L << 40);
        there.channel.basicPublish(
                "", "a", new AMQP.BasicProperties.Builder().headers(headers).build(), new byte[0]);
        String source =
                uri(replacing(therePort, AmqpRelay.HEADER, "sentl", "sentL").port());
        ShovelSite.declare(here.api, source, "amqp://", A_TO_B);
        assertThat(here.next("b").getProps().getHeaders()).isEqualTo(headers);
    }

    @Test
    void propertiesAndHeaderNamesThatAreNotUtf8ArrivePercentEncoded() throws Exception {
        there.queue("a", Map.of());
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .headers(Map.of("??%", List.of(1L, Map.of("a??%", "text")), "b", true))
                .deliveryMode(2)
                .correlationId("id??%")
                .messageId("??%".repeat(80))
                .timestamp(Date.from(Instant.ofEpochSecond(5)))
                .appId("100% ä")
                .build();
        there.channel.basicPublish("", "a", properties, new byte[0]);
        String source = uri(
                replacing(therePort, AmqpRelay.HEADER, "??%", "\u00ff\u0080%").port());
        ShovelSite.declare(here.api, source, "amqp://", A_TO_B);

        AMQP.BasicProperties arrived = here.next("b").getProps();
        assertThat(arrived.getCorrelationId()).isEqualTo("id%FF%80%25");
        assertThat(arrived.getMessageId()).startsWith("%FF%80%25").hasSize(255);
        assertThat(arrived.getHeaders().get("%FF%80%25")).hasToString("[1, {a%FF%80%25=text}]");
        assertThat(arrived.getHeaders()).containsEntry("b", true);
        assertThat(arrived.getTimestamp()).isEqualTo(Date.from(Instant.ofEpochSecond(5)));
        assertThat(arrived.getAppId()).isEqualTo("100% ä");
    }

    @Test
    void aMessageWithUnreadablePropertiesStopsTheShovel() throws Exception {
        there.queue("a", Map.of());
        there.publish("", "a", 0, 4);
        there.channel.basicPublish(
                "",
                "a",
                new AMQP.BasicProperties.Builder().headers(Map.of("sent", 1L)).build(),
                new byte[0]);
        there.publish("", "a", 5, 10);
        String source =
                uri(replacing(therePort, AmqpRelay.HEADER, "sentl", "sent?").port());
        ShovelSite.declare(here.api, source, "amqp://", A_TO_B);
        here.awaitStatus("reason", "the properties of the next message cannot be read: unknown field type");
        there.awaitReady("a", 6);
        assertThat(here.take("b", 4)).isEqualTo(numbers(0, 4));
    }

    @Test
    void aUriWithAnEmptyUserAndAFragmentUsesTheDefaultLogin() throws Exception {
        ShovelSite.declare(here.api, "amqp://@127.0.0.1:" + therePort + "#x", "amqp://", A_TO_B);
        here.awaitStatus("state", "running");
    }

    @Test
    void aPredeclaredQueueMustExistButNeedsNoPermissionToConfigureIt() throws Exception {
        there.api.put("users/writer", "{\"password\": \"p\", \"tags\": \"\"}").expect(201);
        there.api.put("permissions/%2F/writer", "{\"configure\": \"\", \"write\": \".*\", \"read\": \"\"}");
        String keys = A_TO_B + ", 'dest-predeclared': true";
        ShovelSite.declare(here.api, "amqp://", uri(therePort), keys);
        here.awaitStatus("reason", "no queue 'b'");

        there.queue("b", Map.of());
        ShovelSite.declare(here.api, "amqp://", uri(therePort).replace("guest:guest", "writer:p"), keys);
        here.awaitStatus("state", "running");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"auth_mechanism=amqplain", "auth_mechanism=external&auth_mechanism=plain&auth_mechanism=crdemo"})
    void theFirstLoginMechanismThatTheBrokerOffersIsUsed(String query) throws Exception {
        ShovelSite.declare(here.api, uri(therePort) + "?" + query, "amqp://", A_TO_B);
        here.awaitStatus("state", "running");
    }
}
