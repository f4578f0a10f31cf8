package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The option {@code --minimal} of the ring commands, and its preview in the HTTP API. The ring is {@code x}. */
@Tag("slow")
class MinimalChangeTest {
    private static final List<String> QUEUES = List.of("a", "b", "c", "d");

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, null);
        }
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private void declare(Map<String, Object> arguments, int... weights) throws Exception {
        channel.exchangeDeclare("x", "x-consistent-hash", true, false, arguments);
        bind(weights);
    }

    private void bind(int... weights) throws Exception {
        for (int i = 0; i < weights.length; i++) {
            channel.queueBind(QUEUES.get(i), "x", Integer.toString(weights[i]));
        }
    }

    private CommandLineRun ring(String arguments) {
        return CommandLineRun.of(
                ("ring " + arguments + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "));
    }

    private String succeed(String arguments) {
        CommandLineRun run = ring(arguments);
        assertThat(run.code()).as(run.err()).isZero();
        return run.out();
    }

    private String refuse(String arguments) {
        String before = weights();
        CommandLineRun run = ring(arguments);
        assertThat(run.code()).as(run.out() + run.err()).isEqualTo(ExitCodes.REFUSED);
        assertThat(weights()).isEqualTo(before);
        return run.err().strip();
    }

    private String weights() {
        Map<String, Integer> weights = new TreeMap<>();
        api.get("rings/%2F/x")
                .json()
                .path("destinations")
                .forEach(one -> weights.put(
                        one.path("destination").asText(), one.path("weight").asInt()));
        return weights.toString();
    }

    private double lastMoved() {
        return api.get("rings/%2F/x/history").json().at("/0/moved").asDouble();
    }

    @Test
    void theWarningNamesTheOptionWhichThenMovesTheMinimum() throws Exception {
        declare(Map.of(), 900, 100);

        assertThat(succeed("preview x a=800")).contains("The minimum for these shares is 1.1%", "With --minimal");
        assertThat(succeed("preview x a=899")).contains("With --minimal");
        assertThat(succeed("preview x a=1000")).doesNotContain("--minimal");
        assertThat(succeed("preview x a=800 --minimal"))
                .contains("1.1% of all keys move", "rounding is at most 0.1%", "binds would undo", "--pin")
                .containsPattern("a +800 +889\nb +100 +111\n")
                .doesNotContain("although");
        assertThat(weights()).isEqualTo("{a=900, b=100}");

        succeed("set x a=800 --minimal");

        assertThat(weights()).isEqualTo("{a=889, b=111}");
        assertThat(lastMoved()).isEqualTo(0.011);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=50", "d=100", "a=0", "a=1 b=1 c=5"})
    void aRepeatedCommandChangesNothingAndCanPin(String wanted) throws Exception {
        declare(Map.of(), 100, 100, 100);
        succeed("set x --minimal --yes " + wanted);
        String first = weights();

        assertThat(succeed("set x --minimal --wait-drained " + wanted)).contains("Nothing to do", "Drained");
        assertThat(succeed("set x --minimal --pin " + wanted)).doesNotContain("binds would undo");
        bind(100, 100, 100);

        assertThat(weights()).isEqualTo(first).isNotEqualTo("{a=100, b=100, c=100}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"jump", "jump-back", "rabbitmq"})
    void aRingFileIsScaledToo(String algorithm, @TempDir Path folder) {
        String file = folder.resolve("ring.json").toString();
        CommandLineRun.of(
                "ring", "set", "--file", file, "--minimal", "--algorithm", algorithm, "a=90", "b=90", "c=90", "d=90");

        JsonNode report =
                Api.json(CommandLineRun.of("ring", "set", "--file", file, "a=0", "--minimal", "--format", "json")
                        .out());

        assertThat(report.path("moved").asDouble()).isEqualTo(0.25);
        assertThat(report.at("/minimal/weights").findValuesAsText("weight")).containsExactly("0", "120", "120", "120");
        assertThat(CommandLineRun.of("ring", "preview", "--file", file, "b=0", "--minimal")
                        .out())
                .containsPattern("c +120 +180\n");
    }

    @Test
    void aDrainMovesOnlyItsQueuesKeysAndCanBeReverted() throws Exception {
        declare(Map.of(), 90, 90, 90, 90);
        String digest = api.get("rings/%2F/x").json().path("digest").asText();

        assertThat(succeed("drain x a --minimal --yes")).contains("25.0% of all keys move", "--pin", "a is empty");
        assertThat(lastMoved()).isEqualTo(0.25);
        succeed("drain x a --minimal --pin");
        bind(90, 90, 90, 90);
        assertThat(weights()).isEqualTo("{b=120, c=120, d=120}");

        succeed("revert x --yes");
        assertThat(api.get("rings/%2F/x").json().path("digest").asText()).isEqualTo(digest);
    }

    @Test
    void aDrainScalesPinnedWeightsAndExchanges() throws Exception {
        declare(Map.of(), 100, 100);
        channel.exchangeBind("amq.fanout", "x", "100");
        succeed("set x b=100 --pin");

        assertThat(succeed("drain x a --minimal --delete --yes"))
                .contains("stay pinned", "undo the new weights of a, exchange amq.fanout.", "was deleted");

        channel.queueBind("b", "x", "100");
        assertThat(weights()).isEqualTo("{amq.fanout=150, b=150}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--minimal --move", "--minimal --cancel", "--pin"})
    void aDrainRefusesOptionsThatItWouldIgnore(String options) {
        assertThat(ring("drain x a " + options)).satisfies(run -> {
            assertThat(run.code()).isEqualTo(ExitCodes.USAGE);
            assertThat(run.err()).contains("--minimal");
        });
    }

    @Test
    void aSmallRingIsRefusedWithTheAdviceThatMovesTheFewestKeys() throws Exception {
        declare(Map.of(), 1, 1, 1, 1);

        assertThat(refuse("drain x a --minimal --yes").strip())
                .contains("too small")
                .endsWith("Omit --minimal; the change then moves 41.7% of all keys");
        assertThat(succeed("drain x a --yes")).contains("41.7% of all keys move");
    }

    @Test
    void aPreviewDoesNotAdviseTheOptionToASmallRing() throws Exception {
        declare(Map.of(), 1, 1);

        assertThat(succeed("preview x a=10 b=15")).contains("--minimal would avoid that, but");
    }

    @Test
    void aPreviewDoesNotAdviseTheOptionIfAllWeightsAreMultiplied() throws Exception {
        declare(Map.of(), 1, 1);

        assertThat(succeed("preview x a=100 b=100"))
                .contains("the new shares do not require it")
                .doesNotContain("--minimal");
    }

    @Test
    void aScaledWeightMayNotExceedTheLimit() throws Exception {
        declare(Map.of(), 6_000, 6_000);

        assertThat(refuse("set x a=0 --minimal --yes")).contains("largest weight, 10000, for b.", "moves 50.0%");
    }

    @Test
    void anOrderedRingTakesTheChangeAlthoughAShrinkingQueueHasABacklogAndNoConsumer() throws Exception {
        declare(Map.of("x-ordered", true), 100, 100, 100);
        channel.basicPublish("", "a", null, new byte[0]);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);

        await().untilAsserted(
                        () -> assertThat(api.post("rings/%2F/x/preview", "{\"weights\": {\"a\": 0}, \"minimal\": true}")
                                        .expect(200)
                                        .json()
                                        .at("/wait/without_consumers")
                                        .toString())
                                .isEqualTo("[\"a\"]"));
        succeed("set x a=0 --minimal --yes");

        assertThat(weights()).isEqualTo("{b=150, c=150}");
    }

    @Test
    void theUserNeedsPermissionForEachWeightThatChanges(@TempDir Path folder) throws Exception {
        declare(Map.of(), 100, 100, 100);
        api.put("users/limited", "{\"password\": \"secret\", \"tags\": \"management\"}");
        api.put("permissions/%2F/limited", "{\"configure\": \"\", \"write\": \"^[ab]$\", \"read\": \".*\"}");
        String limited = " --minimal --yes --username limited --password-file "
                + Files.writeString(folder.resolve("password"), "secret");

        assertThat(refuse("set x a=50" + limited)).contains("'c'");
        succeed("set x a=50 b=150" + limited);
    }

    @Test
    void thePreviewOfTheApiGivesWeightsThatApplyOnlyToItsEpoch() throws Exception {
        declare(Map.of(), 900, 100);
        String request = "{\"weights\": {\"a\": 800}, \"minimal\": true}";
        JsonNode preview = api.post("rings/%2F/x/preview", request).expect(200).json();
        String change = "{\"weights\": " + preview.at("/minimal/weights") + ", \"if_epoch\": "
                + preview.at("/before/epoch") + "}";

        assertThat(preview.path("moved")).isEqualTo(preview.path("moved_minimum"));
        assertThat(preview.at("/minimal/warnings").findValuesAsText("kind")).containsExactly("unpinned");
        api.put("rings/%2F/x/weights", request).expect(400);
        assertThat(api.put("rings/%2F/x/weights", change).expect(200).json().at("/after/digest"))
                .isEqualTo(preview.at("/after/digest"));
        api.put("rings/%2F/x/weights", change).expect(412);
    }
}
