package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A ring preview reports the share of messages that would move, besides the share of keys. The change here gives a new
 * queue 5 % of the keys, one of which has half of the messages.
 */
class MessageSharePreviewTest {
    private static final JumpMq BROKER =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private static final String WEIGHTS = "{\"weights\": {\"new\": 1}}";

    /** A key that moves. It is longer than the prefix that the statistics keep. */
    private static final String MOVES = key("m".repeat(300), 19);

    private final Api api = Api.of(BROKER);

    private static String key(String prefix, int bucket) {
        return IntStream.range(0, 10_000)
                .mapToObj(i -> prefix + i)
                .filter(key -> HashAlgorithm.JUMP.bucket(HashAlgorithm.JUMP.hash(key.getBytes(UTF_8)), 20) == bucket)
                .findFirst()
                .orElseThrow();
    }

    @BeforeAll
    static void publish() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(BROKER.uri());
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("idle", "x-consistent-hash");
            channel.exchangeDeclare("x", "x-consistent-hash", false, false, Map.of("hash-header", "key"));
            channel.queueDeclare("old", true, false, false, null);
            channel.queueDeclare("new", true, false, false, null);
            channel.queueBind("old", "x", "19");
            String stays = key("stays", 0);
            for (int i = 0; i < 3_000; i++) {
                for (String key : List.of(MOVES, MOVES, stays, "cold-" + i)) {
                    channel.basicPublish(
                            "x",
                            "",
                            new AMQP.BasicProperties.Builder()
                                    .headers(Map.of("key", key))
                                    .build(),
                            null);
                }
            }
        }
    }

    @AfterAll
    static void stop() {
        BROKER.close();
    }

    private static CommandLineRun ring(String arguments) {
        return CommandLineRun.answering("no", words(arguments));
    }

    private static String[] words(String arguments) {
        return ("ring " + arguments + " --uri http://127.0.0.1:" + BROKER.managementPort()).split(" ");
    }

    private void assertHotKeyMoves(JsonNode preview, String from, String to) {
        JsonNode hot = api.get("rings/%2F/x").json().path("hot_keys");
        double moves = hot.at("/0/share").asDouble();
        double cold = 1 - moves - hot.at("/1/share").asDouble();
        assertThat(moves).isBetween(0.35, 0.65);
        assertThat(preview.path("moved_message_share").asDouble()).isCloseTo(moves + 0.05 * cold, within(1e-9));
        assertThat(preview.path("moved_hot_keys")).singleElement().satisfies(key -> {
            assertThat(key.path("key").asText()).isEqualTo(MOVES.substring(0, 256));
            assertThat(key.path("from").asText()).isEqualTo(from);
            assertThat(key.path("to").asText()).isEqualTo(to);
        });
    }

    @Test
    void theApiNamesTheHotKeyInPreviewsChangesAndReverts() {
        assertHotKeyMoves(api.post("rings/%2F/x/preview", WEIGHTS).json(), "old", "new");
        assertHotKeyMoves(api.put("rings/%2F/x/weights", WEIGHTS).json(), "old", "new");
        assertThat(ring("drain x new").err()).contains("of the messages? [y/N]");
        assertHotKeyMoves(api.get("rings/%2F/x/history/2/revert").json(), "new", "old");
        assertHotKeyMoves(api.post("rings/%2F/x/history/2/revert", "").json(), "new", "old");

        // Hot keys alone do not make --yes necessary, so that existing scripts keep working whatever the traffic is.
        assertThat(CommandLineRun.of(words("set x new=1")).code()).isZero();
        assertThat(CommandLineRun.of(words("set x new=0")).out()).contains("hot key mmm", "from new to old");
    }

    @Test
    void theCommandLinePreviewsAQueueThatDoesNotExistYet() {
        assertHotKeyMoves(Api.json(ring("preview x planned=1 --format json").out()), "old", "planned");
    }

    @Test
    void aChangeThatMovesFewKeysButManyMessagesNeedsConfirmation(@TempDir Path folder) {
        Path file = folder.resolve("ring.json");
        ring("set old=19 new=1 --file " + file);

        assertThat(List.of(ring("set x new=1"), ring("import x " + file))).allSatisfy(run -> {
            assertThat(run.code()).isEqualTo(1);
            assertThat(run.out()).contains("5.0% of all keys move, with about ", "hot key mmm", "from old to new");
            assertThat(run.err()).contains("Move 5.0 % of all keys, with about ", "[y/N]");
        });
    }

    @Test
    void aRingWithoutTrafficHasNoShareOfMessages() {
        assertThat(api.post("rings/%2F/idle/preview", WEIGHTS).text()).contains("\"moved_message_share\":null");
        assertThat(ring("preview idle new=1").out()).contains("100.0% of all keys move\n");
    }
}
