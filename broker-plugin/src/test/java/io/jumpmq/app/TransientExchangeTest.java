package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.management.Api;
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

/** A single node keeps an exchange that is not durable through a restart, unless the restart ends all its bindings. */
@Tag("slow")
class TransientExchangeTest {
    private static final String RING = "x-consistent-hash";
    private static final List<String> QUEUES = List.of("a", "b", "c", "d");
    private static final String FILE = """
            {"exchanges": [{"vhost": "/", "name": "ring", "type": "direct", "durable": false}]}
            """;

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

    private static void assertMissing(Channel probe) {
        assertThatThrownBy(() -> probe.exchangeDeclarePassive("ring"))
                .rootCause()
                .hasMessageContaining("NOT_FOUND - no exchange 'ring' in vhost '/'");
    }

    private void declareIfMissing(Channel probe) throws Exception {
        assertMissing(probe);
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
    void aDifferentDeclarationAfterARestartIsRefusedAndChangesNothing() throws Exception {
        String digest = startWithRing(Map.of());
        Channel channel = restart();

        assertRefused(() -> connection.createChannel().exchangeDeclare("ring", "direct"), "inequivalent arg 'type'");
        assertRefused(
                () -> connection.createChannel().exchangeDeclare("ring", RING, true), "inequivalent arg 'durable'");
        api.post("definitions", FILE).expect(400);

        assertThat(digest("ring")).isEqualTo(digest);
        assertThat(arriving(channel, "amq.topic")).isEqualTo(20);
    }

    @Test
    void aStartKeepsAnExchangeThatItsFileDeclaresDifferently() throws Exception {
        String digest = startWithRing(Map.of());

        restart("load_definitions = " + Files.writeString(folder.resolve("file.json"), FILE));

        assertThat(digest("ring")).isEqualTo(digest);
    }

    @Test
    void exchangesThatLoseAllTheirBindingsAreDeletedSoThatAPublisherGets404() throws Exception {
        Channel before = restart();
        declareWithTransientQueue(before, "ring");
        before.exchangeDeclare("front", "fanout");
        before.exchangeBind("ring", "front", "");

        Channel channel = restart();

        api.get("exchanges/%2F/ring").expect(404);
        assertThatThrownBy(() -> arriving(channel, "front")).hasMessageContaining("no exchange 'front'");
        declareWithTransientQueue(connection.createChannel(), "ring");
        connection.createChannel().exchangeDeclarePassive("ring");
    }

    @Test
    void theLogNamesTheFirstDeletedExchangesAndCountsTheOthers() throws Exception {
        Channel channel = restart();
        for (int i = 10; i < 33; i++) {
            declareWithTransientQueue(channel, "ring-" + i);
        }
        channel.exchangeDeclare("kept", RING, true);
        channel.queueBind("transient", "kept", "1");

        try (CapturedLog log = new CapturedLog("jumpmq.server")) {
            restart();

            assertThat(log.lines())
                    .filteredOn(line -> line.contains("The restart deleted"))
                    .hasSize(21)
                    .startsWith("INFO The restart deleted the exchange 'ring-10' in vhost '/' with its bindings and any"
                            + " weights, because neither the exchange nor its queues were durable. To keep the exchange,"
                            + " declare it or its queues durable")
                    .endsWith("INFO The restart deleted 3 more exchanges for the same reason");
        }
    }

    private static void declareWithTransientQueue(Channel channel, String ring) throws IOException {
        channel.exchangeDeclare(ring, RING);
        channel.queueDeclare("transient", false, false, false, null);
        channel.queueBind("transient", ring, "1");
    }

    @Test
    void anExchangeStaysIfItHasLostNothingOrSomethingDependsOnIt() throws Exception {
        Channel channel = restart();
        declareWithTransientQueue(channel, "behind durable");
        channel.exchangeBind("behind durable", "amq.fanout", "");
        channel.exchangeDeclare("durable", RING, true);
        channel.queueBind("transient", "durable", "1");
        channel.exchangeDeclare("delayed", "x-delayed-message", false, false, Map.of("x-delayed-type", "fanout"));
        channel.queueBind("transient", "delayed", "");
        channel.exchangeDeclare("unbound", "fanout");
        channel.exchangeDeclare("tapped", "fanout");
        channel.queueBind(channel.queueDeclare("tap", false, false, true, null).getQueue(), "tapped", "");

        restart();

        assertThat(api.get("exchanges/%2F").json().findValuesAsText("name"))
                .contains("behind durable", "durable", "delayed", "unbound", "tapped");
    }

    @Test
    void onlyAnAcceptedDeclarationEndsThePassive404AlsoInAPipeline() throws Exception {
        declareIfMissing(restart());
        Channel channel = restart();

        assertRefused(() -> connection.createChannel().exchangeDeclare("ring", "direct"), "inequivalent arg 'type'");
        assertMissing(connection.createChannel());

        channel.exchangeDeclareNoWait("first", "direct", false, false, false, null);
        channel.exchangeDeclareNoWait("second", "direct", false, false, false, null);
        channel.exchangeDeclareNoWait("ring", RING, false, false, false, null);
        channel.exchangeDeclarePassive("ring");
    }
}
