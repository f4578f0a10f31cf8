package io.jumpmq.app;

import static io.jumpmq.app.ShovelSite.numbers;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.conformance.TestedBroker;
import io.jumpmq.management.Api;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Shovels to and from RabbitMQ, on processes of the server's jar. It needs the RabbitMQ of {@code .ci/with-rabbitmq}
 * and fails without it. Its name matches none of Maven's patterns, so it runs only where {@code -Dtest} names it.
 */
class ShovelsWithRabbitMq {
    private static final String VHOST = "shovels";
    private static final int MESSAGES = 3_000;
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");

    private final List<NodeProcess> nodes = new ArrayList<>();
    private String rabbitUri;

    @TempDir
    private Path folder;

    @BeforeEach
    void start() throws Exception {
        assertThat(TestedBroker.isRabbitMq())
                .as("run this test with .ci/with-rabbitmq")
                .isTrue();
        Api.asGuest().put("vhosts/" + VHOST, "{}").expect(201);
        rabbitUri = TestedBroker.uri() + "/" + VHOST;
    }

    @AfterEach
    void stop() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
        if (rabbitUri != null) {
            Api.asGuest().delete("vhosts/" + VHOST);
        }
    }

    private static ShovelSite site(NodeProcess node) throws Exception {
        return new ShovelSite("amqp://guest:guest@127.0.0.1:" + node.amqpPort(), Api.at(node.uri()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anotherNodeTakesOverAShovelWhenTheNodeThatRunsItIsKilled(boolean pulls) throws Exception {
        NodeProcess.startThree(folder, nodes);
        try (ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest())) {
            String runner;
            try (ShovelSite jumpMq = site(nodes.get(0))) {
                ShovelSite source = pulls ? rabbit : jumpMq;
                source.queue("a", QUORUM);
                source.publish("", "a", 0, MESSAGES);
                ShovelSite.declare(jumpMq.api, pulls ? rabbitUri : "amqp://", pulls ? "amqp://" : rabbitUri, """
                    'src-queue': 'a', 'src-prefetch-count': 5,
                    'dest-queue': 'b', 'dest-queue-args': {'x-queue-type': 'quorum'}""");
                runner = await().until(
                                () -> jumpMq.api.get(ShovelSite.STATUS).json(),
                                status -> status.path("forwarded").asLong() > 0)
                        .path("node")
                        .asText();
            }
            NodeProcess killed = nodes.stream()
                    .filter(node -> runner.startsWith(node.name))
                    .findAny()
                    .orElseThrow();
            killed.kill();
            nodes.remove(killed);

            try (ShovelSite jumpMq = site(nodes.get(0))) {
                await().alias("the next worker finds messages left")
                        .until(() -> jumpMq.api
                                        .get(ShovelSite.STATUS)
                                        .json()
                                        .path("forwarded")
                                        .asLong()
                                > 0);
                assertThat((pulls ? jumpMq : rabbit).takeUpTo("b", MESSAGES - 1))
                        .containsExactlyElementsOf(numbers(0, MESSAGES));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorum", "without a delivery limit", "single active consumer", "auto-delete"})
    void largeMessagesBehindSmallOnesKeepTheirOrderWhenTheyExceedTheMemory(String kind) throws Exception {
        Map<String, Object> arguments = switch (kind) {
            case "quorum" -> Map.of("x-queue-type", "quorum", "x-delivery-limit", 1);
            case "without a delivery limit" -> Map.of("x-queue-type", "quorum", "x-delivery-limit", -1);
            case "single active consumer" -> Map.of("x-queue-type", "quorum", "x-single-active-consumer", true);
            default -> Map.of();
        };
        try (JumpMq broker = withLittleMemory();
                ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker));
                ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest())) {
            rabbit.channel.queueDeclare("a", true, false, kind.equals("auto-delete"), arguments);
            publishLargeBetweenSmall(rabbit);
            jumpMq.queue("b", Map.of("x-max-length", 100, "x-overflow", "reject-publish"));
            ShovelSite.declare(
                    jumpMq.api, rabbitUri, "amqp://", "'src-queue': 'a', 'dest-queue': 'b', 'src-prefetch-count': 20");
            rabbit.awaitReady("a", 30);
            jumpMq.awaitStatus("pending", "3");

            assertThat(jumpMq.take("b", 150)).isEqualTo(numbers(0, 150));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aSingleActiveConsumerKeepsItsRoleWhileItsPrefetchGrowsAndItsMemoryRunsOut(String type) throws Exception {
        try (JumpMq broker = withLittleMemory();
                ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker));
                ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest())) {
            rabbit.queue("a", Map.of("x-queue-type", type, "x-single-active-consumer", true));
            jumpMq.queue("b", Map.of("x-max-length", 100, "x-overflow", "reject-publish"));
            ShovelSite.declare(
                    jumpMq.api, rabbitUri, "amqp://", "'src-queue': 'a', 'dest-queue': 'b', 'src-prefetch-count': 20");
            List<?> standby = rabbit.consumeBesideShovel("a", 10);
            publishLargeBetweenSmall(rabbit);
            jumpMq.awaitStatus("pending", "3");

            assertThat(jumpMq.take("b", 150)).isEqualTo(numbers(0, 150));
            assertThat(standby).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{'x-stream-offset': 'first'}"})
    void eachMessageOfAStreamArrivesOnceWhileThePrefetchGrowsAndTheMemoryRunsOut(String arguments) throws Exception {
        try (JumpMq broker = withLittleMemory();
                ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker));
                ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest())) {
            rabbit.queue("a", Map.of("x-queue-type", "stream"));
            jumpMq.queue("b", Map.of("x-max-length", 100, "x-overflow", "reject-publish"));
            ShovelSite.declare(
                    jumpMq.api,
                    rabbitUri,
                    "amqp://",
                    "'src-queue': 'a', 'dest-queue': 'b', 'src-prefetch-count': 20, 'src-consumer-args': " + arguments);
            await().until(() -> Api.asGuest().get("consumers/" + VHOST).json().size() == 1);
            publishLargeBetweenSmall(rabbit);
            jumpMq.awaitStatus("pending", "3");

            assertThat(jumpMq.take("b", 150)).isEqualTo(numbers(0, 150));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aStreamLosesNothingThatIsPublishedWhileTheShovelIsDisconnected(int before) throws Exception {
        try (JumpMq broker = withLittleMemory();
                ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker));
                ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest());
                AmqpRelay relay = new AmqpRelay(URI.create(rabbitUri).getPort(), (frame, to) -> to.write(frame))) {
            followStream(jumpMq, rabbit, rabbitUri.replaceFirst(":\\d+/", ":" + relay.port() + "/"), before);
            relay.disconnect();
            jumpMq.awaitStatus("state", "terminated");
            rabbit.publish("", "a", before, 40);

            assertThat(jumpMq.take("b", 40 - before)).isEqualTo(numbers(before, 40));
        }
    }

    @Test
    void aStreamLosesNothingThatIsPublishedWhileTheNodeIsDown() throws Exception {
        JumpMq.Builder node =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).dataDirectory(folder);
        try (ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest())) {
            try (JumpMq broker = node.start();
                    ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker))) {
                followStream(jumpMq, rabbit, rabbitUri, 20);
                assertThat(jumpMq.api.get("definitions").text()).doesNotContain("offset");
            }
            rabbit.publish("", "a", 20, 40);
            try (JumpMq broker = node.start();
                    ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker))) {
                assertThat(jumpMq.take("b", 20)).isEqualTo(numbers(20, 40));
            }
        }
    }

    /** Declares a shovel from a new stream with the default offset, and lets it move this many messages. */
    private static void followStream(ShovelSite jumpMq, ShovelSite rabbit, String uri, int count) throws Exception {
        rabbit.queue("a", Map.of("x-queue-type", "stream"));
        jumpMq.queue("b", Map.of());
        ShovelSite.declare(jumpMq.api, uri, "amqp://", "'src-queue': 'a', 'dest-queue': 'b'");
        await().until(() -> Api.asGuest().get("consumers/" + VHOST).json().size() == 1);
        rabbit.publish("", "a", 0, count);
        assertThat(jumpMq.take("b", count)).isEqualTo(numbers(0, count));
        jumpMq.awaitStatus("forwarded", Integer.toString(count));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aQueueWhoseMessagesCameFromAStreamIsNotTakenForOne(String type) throws Exception {
        try (JumpMq broker = withLittleMemory();
                ShovelSite jumpMq = new ShovelSite(broker.uri(), Api.of(broker));
                ShovelSite rabbit = new ShovelSite(rabbitUri, Api.asGuest())) {
            rabbit.queue("a", Map.of("x-queue-type", type));
            jumpMq.queue("b", Map.of());
            rabbit.publishWithStreamOffsets("a", 100);
            ShovelSite.declare(jumpMq.api, rabbitUri, "amqp://", "'src-queue': 'a', 'dest-queue': 'b'");

            assertThat(jumpMq.take("b", 100)).isEqualTo(numbers(0, 100));
        }
    }

    private static JumpMq withLittleMemory() {
        return JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .connectionMemory(2 << 20)
                .start();
    }

    private static void publishLargeBetweenSmall(ShovelSite site) throws Exception {
        site.publish("", "a", 0, 100);
        for (int i = 100; i < 110; i++) {
            site.channel.basicPublish("", "a", null, ("0".repeat(400_000) + i).getBytes(UTF_8));
        }
        site.publish("", "a", 110, 150);
    }

    @Test
    void aMessageReturnsUnchangedThroughAnExchangeOfRabbitMq() throws Exception {
        nodes.add(new NodeProcess("n1", folder));
        try (ShovelSite jumpMq = site(nodes.get(0).startAlone().awaitReady())) {
            Map<String, Object> headers = Map.of("small", (byte) 1, "flag", true, "list", List.of(1L, 2.5));
            AMQP.BasicProperties properties = MessageProperties.PERSISTENT_TEXT_PLAIN
                    .builder()
                    .headers(headers)
                    .build();
            byte[] body = new byte[300_000];
            jumpMq.queue("a", Map.of());
            jumpMq.channel.basicPublish("", "a", properties, body);
            ShovelSite.declare(jumpMq.api, "amqp://", rabbitUri, "'src-queue': 'a', 'dest-exchange': 'amq.topic'");
            jumpMq.awaitStatus("reason", "no queue takes it");

            jumpMq.api
                    .put("parameters/shovel/%2F/back", """
                {"value": {"src-uri": "%s", "src-exchange": "amq.topic", "src-exchange-key": "a",
                           "dest-uri": "amqp://", "dest-queue": "b"}}""".formatted(rabbitUri))
                    .expect(201);
            jumpMq.awaitStatus("forwarded", "1");
            GetResponse got = jumpMq.next("b");
            assertThat(got.getProps()).isEqualTo(properties);
            assertThat(got.getBody()).isEqualTo(body);
        }
    }
}
