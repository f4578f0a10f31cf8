package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.CapturedLog;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.testing.Timeouts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The exchange argument {@code hash-seed}, and the warnings for nested rings without it. */
@Tag("slow")
class HashSeedTest extends BrokerScene {
    private static final int KEYS = 800;

    /** Publishes to a ring that feeds the rings a and b, and returns the number of messages in their four queues. */
    private List<Long> publishThroughNestedRings(String outer, String inner) throws Exception {
        declareRing("outer", outer).expect(201);
        List<String> queues = List.of("a0", "a1", "b0", "b1");
        for (String ring : List.of("a", "b")) {
            declareRing(ring, inner).expect(201);
            api.post("bindings/%2F/e/outer/e/" + ring, json("{'routing_key':'1'}"))
                    .expect(201);
        }
        queues.forEach(queue -> join(queue.substring(0, 1), queue));
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        try (Connection connection = factory.newConnection();
                Channel channel = connection.createChannel()) {
            channel.confirmSelect();
            for (int i = 0; i < KEYS; i++) {
                channel.basicPublish(
                        "outer",
                        "k" + i,
                        new AMQP.BasicProperties.Builder()
                                .messageId("k" + i)
                                .correlationId("other" + i)
                                .build(),
                        new byte[0]);
            }
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            List<Long> counts = new ArrayList<>();
            for (String queue : queues) {
                counts.add(channel.messageCount(queue));
            }
            return counts;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"jump", "jump-back", "rabbitmq"})
    void nestedRingsWithDifferentSeedsFeedEveryQueue(String name) throws Exception {
        String algorithm = "'hash-algorithm':'" + name + "'";
        assertThat(publishThroughNestedRings(algorithm, algorithm + ",'hash-seed':'7'"))
                .allMatch(count -> count > KEYS / 8);
        assertThat(problems("nested_rings")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "'hash-seed':0", "'hash-property':'message_id'"})
    void nestedRingsWithTheSameKeyAndSeedAreAProblem(String inner) throws Exception {
        try (CapturedLog log = new CapturedLog("jumpmq.ring")) {
            assertThat(publishThroughNestedRings("", inner)).contains(0L);
            assertThat(log.lines()).hasSize(2).allMatch(line -> line.contains("another hash-seed"));
        }
        assertThat(problems("nested_rings")).hasSize(2);
        assertThat(run("ring show outer")).contains("WARNING: the rings 'outer' and 'a' have the same hash-seed");
    }

    @Test
    void nestedRingsWithDifferentKeysAreNoProblem() throws Exception {
        assertThat(publishThroughNestedRings("", "'hash-property':'correlation_id'"))
                .doesNotContain(0L);
        assertThat(problems("nested_rings")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "1.5", "'seven'", "true", "4294967296", "''"})
    void aBadSeedIsRefused(String seed) {
        assertThat(declareRing("x", "'hash-seed':" + seed).expect(400).text()).contains("hash-seed", "a whole number");
    }

    @Test
    void aRedeclarationMayOmitTheSeedButNotChangeIt() {
        declareRing("x", "'hash-seed':7").expect(201);
        declareRing("x", "'hash-seed':'7'").expect(204);
        declareRing("x", "").expect(204);
        assertThat(declareRing("x", "'hash-seed':8").expect(400).text()).contains("inequivalent arg 'hash-seed'");
    }

    @Test
    void theCommandsAndExportsKnowTheSeedAlsoAfterARestart() throws Exception {
        declareRing("x", "'hash-seed':7").expect(201);
        declareRing("plain", "").expect(201);
        List.of("a", "b", "c").forEach(queue -> join("x", queue));
        restart();
        restart();
        String definitions = api.get("definitions").text();
        api.delete("exchanges/%2F/x").expect(204);
        api.post("definitions", definitions).expect(204);

        List<String> keys = IntStream.range(0, 30).mapToObj(i -> "k" + i).toList();
        String file = folder.resolve("ring.json").toString();
        run("ring set --file " + file + " --hash-seed 7 a=1 b=1 c=1");
        run("ring diff --exchange x " + file);
        String located = run("ring locate x " + String.join(" ", keys));
        assertThat(run("ring locate --buckets 3 --hash-seed 7 " + String.join(" ", keys)))
                .isEqualTo(located.replaceAll("\t[abc]", ""));
        for (String key : keys) {
            JsonNode found = get("rings/%2F/x/locate?key=" + key);
            assertThat(located).contains(key + "\t" + found.path("bucket") + "\t");
            assertThat(found.path("bucket").asInt())
                    .isEqualTo(HashAlgorithm.JUMP.bucket(
                            HashAlgorithm.JUMP.hash(key.getBytes(StandardCharsets.UTF_8)), 7, 3));
        }
        String uniformity = "uniformity --format json --keys " + Files.write(folder.resolve("keys"), keys);
        List<String> observed = Api.json(run(uniformity + " --exchange x")).findValuesAsText("observed");
        assertThat(observed.get(0))
                .isEqualTo(Long.toString(
                        located.lines().filter(line -> line.endsWith("a")).count()));
        assertThat(Api.json(run(uniformity + " --buckets 3 --hash-seed 7")).findValuesAsText("observed"))
                .isEqualTo(observed);
        assertThat(api.put("rings/%2F/plain", api.get("rings/%2F/x/export").text())
                        .expect(400)
                        .text())
                .contains("the seed 7");
    }

    @Test
    void anExportWhoseSeedHadNoEffectKeepsItsPlacement() {
        declareRing("x", "").expect(201);
        join("x", "a");
        JsonNode definitions = get("definitions");
        ((ObjectNode) definitions.at("/exchanges/0/arguments")).put("hash-seed", 7);
        assertThat(api.post("definitions", definitions.toString()).expect(200).text())
                .contains("hash-seed is left out", "gets 406", "delete the exchange and import the file again");
        api.delete("exchanges/%2F/x").expect(204);
        assertThat(api.post("definitions", definitions.toString()).expect(200).text())
                .contains("hash-seed has no effect");
        restart();
        assertThat(get("rings/%2F/x").path("seed").asLong(-1)).isZero();
        assertThat(get("rings/%2F/x").path("digest")).isEqualTo(definitions.at("/rings/0/digest"));

        declareRing("x", "'hash-seed':7").expect(204); // As the application does at each start.
        assertThat(get("definitions").path("exchanges")).isEqualTo(definitions.path("exchanges"));
        restartWith(definitions.toString());
        assertThat(problems("definition_differs")).isEmpty();
    }
}
