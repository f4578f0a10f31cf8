package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.heap.HeapFullException;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.heap.HeapLevel;
import io.jumpmq.management.Api;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A single node keeps an exchange that is not durable, and a program may declare it differently after a restart. */
@Tag("slow")
class TransientExchangeTest {
    private static final String RING = "x-consistent-hash";
    private static final List<String> QUEUES = List.of("a", "b", "c", "d");

    @TempDir
    private Path folder;

    private JumpMq broker;
    private Connection connection;
    private Api api;

    @AfterEach
    void stop() throws IOException {
        if (broker != null) {
            connection.close();
            broker.close();
        }
    }

    private Channel restart(String... settings) throws Exception {
        stop();
        List<String> lines = new ArrayList<>(List.of(settings));
        lines.add("jumpmq.data_dir = " + folder.resolve("data"));
        broker = ServerCommand.builder(
                        ConfiguredBroker.settings(lines.toArray(String[]::new)), "127.0.0.1", Map.of(), Resolver.SYSTEM)
                .management(0)
                .start();
        api = Api.of(broker);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        connection = factory.newConnection();
        return connection.createChannel();
    }

    /** Declares a ring whose layout no order of binds gives, and returns its digest. */
    private String startWithRing(Map<String, Object> arguments) throws Exception {
        Channel channel = restart();
        channel.exchangeDeclare("ring", RING, false, false, arguments);
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, null);
            channel.queueBind(queue, "ring", "5");
        }
        channel.queueBind("a", "ring", "10");
        channel.exchangeBind("ring", "amq.topic", "#");
        return digest("ring");
    }

    private String digest(String ring) {
        String digest =
                api.get("rings/%2F/" + ring).expect(200).json().path("digest").asText();
        assertThat(digest).isNotEmpty();
        return digest;
    }

    private static long arriving(Channel channel, String exchange) throws Exception {
        channel.confirmSelect();
        for (int i = 0; i < 20; i++) {
            channel.basicPublish(exchange, "key-" + i, null, "job".getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
        long count = 0;
        for (String queue : QUEUES) {
            count += channel.queuePurge(queue).getMessageCount();
        }
        return count;
    }

    private static void assertRefused(ThrowingCallable declaration, String text) {
        assertThatThrownBy(declaration).rootCause().hasMessageContaining("406").hasMessageContaining(text);
    }

    @Test
    void theRingStaysThroughRestartsAndRepeatedDeclarations() throws Exception {
        String digest = startWithRing(Map.of());

        assertThat(arriving(restart(), "amq.topic")).isEqualTo(20);
        Channel channel = restart();
        channel.exchangeDeclare("ring", RING);
        channel.queueBind("d", "ring", "5");

        assertThat(digest("ring")).isEqualTo(digest);
        assertRefused(() -> channel.exchangeDeclare("ring", "fanout"), "inequivalent arg 'type'");
    }

    @Test
    void aProgramThatDeclaresItsTransientQueuesOnlyAfterA404DeclaresThemAgain() throws Exception {
        declareIfMissing(restart());

        declareIfMissing(restart());

        assertThat(arriving(connection.createChannel(), "ring")).isEqualTo(20);
        connection.createChannel().exchangeDeclarePassive("ring");
    }

    private void declareIfMissing(Channel probe) throws Exception {
        assertThatThrownBy(() -> probe.exchangeDeclarePassive("ring"))
                .rootCause()
                .hasMessageContaining("NOT_FOUND - no exchange 'ring' in vhost '/'");
        Channel channel = connection.createChannel();
        channel.exchangeDeclare("ring", RING);
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, queue.equals("a"), false, false, null);
            channel.queueBind(queue, "ring", "1");
        }
    }

    @Test
    void aPassiveDeclarationFindsAnExchangeThatHasLostOnlyQueuesThatEndWithTheirClient() throws Exception {
        startWithRing(Map.of());
        Channel before = connection.createChannel();
        before.queueBind(before.queueDeclare("tap", false, false, true, null).getQueue(), "ring", "1");

        Channel channel = restart();
        channel.exchangeDeclarePassive("ring");

        assertThat(arriving(channel, "ring")).isEqualTo(20);
    }

    @Test
    void aClientThatHasAlwaysOmittedArgumentsKeepsThem() throws Exception {
        String digest = startWithRing(Map.of("hash-header", "customer", "x-ordered", true));
        Channel channel = connection.createChannel();
        channel.exchangeDeclareNoWait("ring", RING, false, false, false, null);
        channel.exchangeDeclare("other", "fanout");

        restart().exchangeDeclare("ring", RING);

        assertThat(digest("ring")).isEqualTo(digest);
        assertThat(api.get("exchanges/%2F/ring").json().path("arguments")).hasSize(2);
    }

    @Test
    void anotherArgumentWithoutEffectIsStoredAndMovesNoKey() throws Exception {
        String digest = startWithRing(Map.of("owner", "billing"));
        Channel channel = restart();

        channel.exchangeDeclare("ring", RING, false, false, Map.of("x-ha-policy", "all", "owner", "shipping"));

        assertThat(api.get("exchanges/%2F/ring").json().at("/arguments/owner").asText())
                .isEqualTo("shipping");
        assertThat(digest("ring")).isEqualTo(digest);
        assertThat(arriving(channel, "amq.topic")).isEqualTo(20);
        restart().exchangeDeclare("ring", RING, true);
        assertThat(digest("ring")).isEqualTo(digest);
    }

    @Test
    void otherFlagsAndSettingsTakeEffectAndMoveNoKey() throws Exception {
        String digest = startWithRing(Map.of());
        Channel channel = restart();

        channel.exchangeDeclare("ring", RING, true, false, Map.of("x-ordered", true));

        assertThat(api.get("exchanges/%2F/ring").json().path("durable").asBoolean())
                .isTrue();
        assertThat(digest("ring")).isEqualTo(digest);
        assertThat(arriving(channel, "amq.topic")).isEqualTo(20);
        assertRefused(() -> channel.exchangeDeclare("ring", RING), "inequivalent arg 'durable'");
        restart();
        assertThat(digest("ring")).isEqualTo(digest);
    }

    @Test
    void otherFlagsKeepThePinsAndMakeNobodyTheAuthorOfAWeight() throws Exception {
        startWithRing(Map.of());
        api.put("rings/%2F/ring/weights", "{\"weights\":{\"b\":2},\"pin\":true}")
                .expect(200);
        String digest = digest("ring");
        Channel channel = restart();

        channel.exchangeDeclare("ring", RING, true);
        channel.queueBind("b", "ring", "5");
        assertThat(digest("ring")).isEqualTo(digest);
        channel.queueBind("c", "ring", "7");

        assertThat(api.get("rings/%2F/ring").json().path("warnings")).isEmpty();
    }

    @Test
    void aDestinationOfAnotherTypeMakesNobodyTheAuthorOfItsWeight() throws Exception {
        Channel channel = restart();
        channel.exchangeDeclare("outer", RING, true);
        for (String shard : List.of("first", "second", "third")) {
            channel.exchangeDeclare(shard, "fanout");
            channel.exchangeBind(shard, "outer", "5");
        }
        String digest = digest("outer");
        channel = restart();

        channel.exchangeDeclare("first", "topic");
        assertThat(digest("outer")).isEqualTo(digest);
        channel.exchangeBind("first", "outer", "7");

        assertThat(api.get("rings/%2F/outer").json().path("warnings").findValuesAsText("kind"))
                .doesNotContain("weight_undone");
    }

    @Test
    void otherFlagsKeepTheExchangeInFrontAndThePendingMessages() throws Exception {
        Map<String, Object> delayed = Map.of("x-delayed-type", "fanout");
        Channel channel = restart();
        channel.exchangeDeclare("later", "x-delayed-message", false, false, delayed);
        channel.exchangeDeclare("front", "fanout", true, true, null);
        channel.exchangeBind("later", "front", "");
        channel.confirmSelect();
        channel.basicPublish(
                "later",
                "",
                new AMQP.BasicProperties.Builder()
                        .deliveryMode(2)
                        .headers(Map.of("x-delay", 3_600_000))
                        .build(),
                new byte[0]);
        channel.waitForConfirmsOrDie();

        restart().exchangeDeclare("later", "x-delayed-message", true, false, delayed);

        api.get("exchanges/%2F/front").expect(200);
        assertThat(api.get("exchanges/%2F/later")
                        .json()
                        .path("messages_delayed")
                        .asInt())
                .isEqualTo(1);
    }

    @Test
    void anotherTypeBeginsWithoutItsOwnBindingsAlsoInAPipeline() throws Exception {
        startWithRing(Map.of());
        Channel channel = restart();

        channel.exchangeDeclareNoWait("other", "direct", false, false, false, null);
        channel.exchangeDeclareNoWait("ring", "fanout", false, false, false, null);
        channel.queueBind("a", "ring", "");

        assertThat(arriving(channel, "amq.topic")).isEqualTo(20);
    }

    @Test
    void aProgramThatStopsHashingAHeaderSpreadsByRoutingKey() throws Exception {
        startWithRing(Map.of("hash-header", "customer"));

        restart().exchangeDeclare("ring", RING);

        assertThat(api.get("exchanges/%2F/ring").expect(200).json().path("arguments"))
                .isEmpty();
    }

    @Test
    void anotherHashedHeaderTakesEffect() throws Exception {
        startWithRing(Map.of("hash-header", "customer"));

        restart().exchangeDeclare("ring", RING, false, false, Map.of("hash-header", "order"));

        assertThat(api.get("exchanges/%2F/ring")
                        .json()
                        .at("/arguments/hash-header")
                        .asText())
                .isEqualTo("order");
    }

    @Test
    void aRefusedDeclarationChangesNothing() throws Exception {
        String digest = startWithRing(Map.of());
        Channel channel = restart();

        assertRefused(
                () -> channel.exchangeDeclare("ring", RING, false, false, Map.of("hash-property", "colour")), "colour");

        assertThat(digest("ring")).isEqualTo(digest);
        connection.createChannel().exchangeDeclare("ring", "topic");
    }

    @Test
    void aRingKeepsItsLayoutAndOtherClientsBindingsWhenADestinationIsReplaced() throws Exception {
        Channel channel = restart();
        channel.exchangeDeclare("outer", RING, true);
        for (String shard : List.of("first", "second", "third")) {
            channel.exchangeDeclare(shard, "fanout");
            channel.exchangeBind(shard, "outer", "5");
        }
        String digest = digest("outer");
        channel = restart();
        channel.queueBind(channel.queueDeclare().getQueue(), "first", "");

        api.put("exchanges/%2F/first", "{\"type\":\"fanout\",\"durable\":true}").expect(201);

        assertThat(digest("outer")).isEqualTo(digest);
        assertThat(api.get("exchanges/%2F/first/bindings/source").json()).hasSize(1);
    }

    @Test
    void aDelayedExchangeIsNotReplacedOnceItHoldsNewMessages() throws Exception {
        Map<String, Object> delayed = Map.of("x-delayed-type", "fanout");
        restart().exchangeDeclare("later", "x-delayed-message", false, false, delayed);
        Channel channel = restart();
        channel.confirmSelect();
        channel.basicPublish(
                "later",
                "",
                new AMQP.BasicProperties.Builder()
                        .headers(Map.of("x-delay", 3_600_000))
                        .build(),
                new byte[0]);
        channel.waitForConfirmsOrDie();

        assertRefused(() -> channel.exchangeDeclare("later", "fanout"), "inequivalent arg 'type'");
    }

    @Test
    void anImportIsRefusedIfTheHeapHasNoRoomForItsCopyOfAllBindings() throws Exception {
        Channel channel = restart();
        channel.exchangeDeclare("events", "fanout");
        channel.queueDeclare("a", true, false, false, null);
        for (int i = 0; i < 400; i++) {
            channel.queueBindNoWait("a", "amq.direct", "key-" + i, null);
        }
        channel.queueBind("a", "events", "");
        restart();
        Broker running = broker.running().node().broker();
        // This leaves 170 kB. The bindings take 330 kB, and the copies of other imports leave them out.
        running.heap().report(new HeapGuard.Usage(HeapLevel.HIGH, 750_000, 1_000_000));
        String file = "{\"exchanges\": [{\"vhost\": \"/\", \"name\": \"%s\", \"type\": \"topic\"}]}";

        api.post("definitions", file.formatted("other")).expect(204);
        assertThat(api.post("definitions", file.formatted("events"))
                        .expect(507)
                        .json()
                        .toString())
                .contains("not enough memory: checking this request");

        // The catalog checks its own copy too, because clients may bind while an import reads its file.
        Command declare = new Command.DeclareExchange(
                "/", "events", "topic", true, false, false, FieldTable.EMPTY, running.operator());
        assertThatThrownBy(running.commands().importAll(List.of(declare), "guest")::join)
                .cause()
                .isInstanceOf(HeapFullException.class);
        assertThat(api.get("exchanges/%2F/events").json().path("type").asText()).isEqualTo("fanout");

        running.heap().report(new HeapGuard.Usage(HeapLevel.NORMAL, 400_000, 1_000_000));
        api.post("definitions", file.formatted("events")).expect(204);
        assertThat(api.get("exchanges/%2F/events").json().path("type").asText()).isEqualTo("topic");
    }

    @Test
    void aRefusedImportChangesNothing() throws Exception {
        String digest = startWithRing(Map.of());
        Channel channel = restart();
        String file = """
                {"exchanges": [{"vhost": "/", "name": "ring", "type": "x-consistent-hash", %s}],
                 "bindings": [{"vhost": "/", "source": "ring", "routing_key": "1" %s}]}
                """;

        for (String fields :
                List.of("\"arguments\": {\"hash-header\": \"k\"}", "\"durable\": true", "\"durable\": false")) {
            for (String destination : List.of("", ", \"destination\": \"missing\"")) {
                assertThat(api.post("definitions", file.formatted(fields, destination))
                                .expect(400)
                                .json()
                                .toString())
                        .contains("bindings[0]");
                assertThat(digest("ring")).isEqualTo(digest);
                assertThat(api.get("exchanges/%2F/ring").json().path("durable").asBoolean())
                        .isFalse();
            }
        }

        assertThat(arriving(channel, "amq.topic")).isEqualTo(20);
        channel.exchangeDeclare("ring", "topic");
    }

    @Test
    void anImportReplacesExchangesThatAreBoundToEachOther() throws Exception {
        startWithRing(Map.of());
        Channel channel = connection.createChannel();
        channel.exchangeDeclare("front", "fanout");
        channel.exchangeBind("ring", "front", "");
        channel.exchangeDeclare("twin", RING);
        channel.queueBind("a", "twin", "2");
        channel = restart();

        api.post("definitions", """
                {"product_name": "JumpMQ",
                 "exchanges": [{"vhost": "/", "name": "front", "type": "topic", "durable": false},
                               {"vhost": "/", "name": "ring", "type": "x-consistent-hash", "durable": false,
                                "arguments": {"hash-property": "message_id", "x-ordered": "perhaps"}}],
                 "bindings": [{"vhost": "/", "source": "ring", "destination": "a", "routing_key": "2"}],
                 "rings": [{"vhost": "/", "exchange": "ring", "version": 1, "algorithm": "jump", "epoch": 1,
                            "digest": "%s", "buckets": [["a", 2]]}]}
                """.formatted(digest("twin"))).expect(200);

        assertThat(api.get("exchanges/%2F/ring").json().path("arguments")).hasSize(1);
        assertThat(api.get("rings/%2F/ring").json().path("bucket_count").asInt())
                .isEqualTo(2);
        assertThat(api.get("exchanges/%2F/front/bindings/source").json()).isEmpty();
        assertThat(arriving(channel, "amq.topic")).isEqualTo(20);
        assertRefused(() -> connection.createChannel().exchangeDeclare("ring", "topic"), "inequivalent arg 'type'");
    }

    @Test
    void aSkippedFileReplacesNoExchange() throws Exception {
        Path file = Files.writeString(folder.resolve("definitions.json"), """
                {"exchanges": [{"vhost": "/", "name": "ring", "type": "direct", "durable": false}]}
                """);
        String[] settings = {"load_definitions = " + file, "definitions.skip_if_unchanged = true"};
        Channel channel = restart(settings);
        channel.exchangeDelete("ring");
        channel.exchangeDeclare("ring", RING);
        channel.queueDeclare("a", true, false, false, null);
        channel.queueBind("a", "ring", "5");
        String digest = digest("ring");

        restart(settings);

        assertThat(digest("ring")).isEqualTo(digest);
    }

    @Test
    void aFileIsAppliedWhenItChangesTheExchangeAndMayBeSkippedOtherwise() throws Exception {
        String definitions = """
                {"exchanges": [{"vhost": "/", "name": "ring", "type": "%s", "durable": false}],
                 "queues": [{"vhost": "/", "name": "a"}, {"vhost": "/", "name": "b"},
                            {"vhost": "/", "name": "c"}, {"vhost": "/", "name": "d"}],
                 "bindings": [{"vhost": "/", "source": "ring", "destination": "a", "routing_key": "10"}]}
                """;
        Path file = Files.writeString(folder.resolve("definitions.json"), definitions.formatted("direct"));
        String[] settings = {"load_definitions = " + file, "definitions.skip_if_unchanged = true"};
        assertThat(arriving(restart(settings), "ring")).isZero();

        Files.writeString(file, definitions.formatted(RING));

        assertThat(arriving(restart(settings), "ring")).isEqualTo(20);
        assertThat(arriving(restart(settings), "ring")).isEqualTo(20);
    }
}
