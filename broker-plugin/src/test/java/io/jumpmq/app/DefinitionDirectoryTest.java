package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.config.Settings;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each start reports what the files of a directory say and the broker does not apply, whether it imports them or skips
 * them as unchanged. The broker has the ring {@code x} with the queues a and b.
 */
@Tag("slow")
class DefinitionDirectoryTest {
    private static final String SHARD = """
            {"queues": [{"vhost": "/", "name": "c"}],
             "bindings": [{"vhost": "/", "source": "x", "destination": "c", "routing_key": "10"}]}
            """;

    private static final String POLICY = """
            {"policies": [{"vhost": "/", "name": "cap", "pattern": "^a$", "definition": {"max-length": 5, "%s": 2}}]}
            """;

    @TempDir
    private Path folder;

    private JumpMq broker;
    private Api api;
    private ObjectNode export;
    private List<String> warnings;

    @BeforeEach
    void startWithARing() throws IOException {
        Files.createDirectories(folder.resolve("definitions"));
        start(true);
        api.put("exchanges/%2F/x", "{\"type\":\"x-consistent-hash\",\"durable\":true}")
                .expect(201);
        bind("a");
        bind("b");
        export = (ObjectNode) api.get("definitions").json();
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private void start(boolean skips) {
        Settings settings = ConfiguredBroker.settings(
                "load_definitions = " + folder.resolve("definitions"),
                "definitions.skip_if_unchanged = " + skips,
                "jumpmq.data_dir = " + folder.resolve("data"));
        try (CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            broker = ServerCommand.builder(settings, "127.0.0.1", Map.of(), Resolver.SYSTEM)
                    .management(0)
                    .start();
            warnings =
                    log.lines().stream().filter(line -> line.startsWith("WARN")).toList();
        }
        api = Api.of(broker);
    }

    /** Checks the same after a start that imports the files, and after one that may skip them. */
    private void afterEachOfTwoStarts(boolean skips, Runnable check) {
        for (int i = 0; i < 2; i++) {
            stop();
            start(skips);
            check.run();
        }
    }

    private void write(String name, Object content) throws IOException {
        Files.writeString(folder.resolve("definitions").resolve(name), content.toString());
    }

    private void bind(String queue) {
        api.put("queues/%2F/" + queue, "{\"durable\":true}").expect(201);
        api.post("bindings/%2F/e/x/q/" + queue, "{\"routing_key\":\"10\"}").expect(201);
    }

    private List<JsonNode> problems() {
        return api.get("problems").json().path("problems").valueStream().toList();
    }

    private void assertOnlyRow(String severity, String cause) {
        assertThat(problems()).singleElement().satisfies(row -> {
            assertThat(row.path("kind").asText()).isEqualTo("definition_differs");
            assertThat(row.path("severity").asText()).isEqualTo(severity);
            assertThat(row.path("cause").asText()).contains(cause);
        });
    }

    private int run(String command) {
        return CommandLineRun.of(
                        (command.substring("jumpmq ".length()) + " --uri http://127.0.0.1:" + broker.managementPort())
                                .split(" ", -1))
                .code();
    }

    private String command() {
        return problems().get(0).path("command").asText();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDifferingQueueIsListedUntilItMatchesTheFirstFile(boolean skips) throws IOException {
        write("1.json~", export);
        export.withObject("/queues/0/arguments").put("x-max-length", 5);
        write("1.json", export);
        afterEachOfTwoStarts(skips, () -> assertOnlyRow("warning", "x-max-length is not set, and 5 in the file"));

        assertThat(run(command())).isZero();

        afterEachOfTwoStarts(skips, () -> {
            assertThat(problems()).isEmpty();
            assertThat(warnings).singleElement().asString().contains("queue 'a'", "1.json comes before", "1.json~");
        });
    }

    @Test
    void aQueueThatAnOperatorHasChangedSinceFailsNoCheck() throws IOException {
        write("1.json", export);
        assertThat(run("jumpmq queues change a x-max-length=5")).isZero();

        afterEachOfTwoStarts(true, () -> assertOnlyRow("info", "x-max-length is 5"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeletedBindingIsListedUntilItsQueueLeavesTheRing(boolean skips) throws IOException {
        export.withArray("bindings").remove(1);
        write("1.json", export);

        afterEachOfTwoStarts(skips, () -> {
            assertOnlyRow("warning", "queue 'b' is on its ring, and no file has that binding");
            assertThat(warnings).singleElement().asString().endsWith("jumpmq ring set x b=0");
        });

        assertThat(run(command() + " --yes")).isZero();
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.json", "2.json"})
    void anotherFileMayAddAShard(String name) throws IOException {
        write("1.json", export);
        write(name, SHARD);

        afterEachOfTwoStarts(false, () -> {
            assertThat(api.get("rings/%2F/x").json().path("bucket_count").asInt())
                    .isEqualTo(30);
            assertThat(problems()).isEmpty();
        });
        assertThat(warnings).isEmpty();
    }

    @Test
    void aNewRingGetsTheShardOfAFileBeforeTheExport() throws IOException {
        api.delete("exchanges/%2F/x").expect(204);
        write("0.json", SHARD.replaceFirst("[{]", "{\"exchanges\": " + export.path("exchanges") + ","));
        write("1.json", export);

        afterEachOfTwoStarts(false, () -> {
            assertThat(api.get("rings/%2F/x").json().path("bucket_count").asInt())
                    .isEqualTo(30);
            assertThat(problems()).isEmpty();
        });
    }

    @Test
    void aQueueThatAClientHasBoundFailsNoCheck() throws IOException {
        write("1.json", export);
        bind("c");

        afterEachOfTwoStarts(true, () -> {
            assertOnlyRow("info", "queue 'c' is on its ring, and not in the file's");
            assertThat(warnings).isEmpty();
            assertThat(run("jumpmq problems")).isZero();
        });
    }

    @Test
    void aWeightThatOnlyTheBucketsStateIsListed() throws IOException {
        write("1.json", export.retain("rings"));
        assertThat(run("jumpmq ring set x a=20 --yes")).isZero();

        afterEachOfTwoStarts(true, () -> assertOnlyRow("info", "the weight of queue 'a' is 20, and 10 in the file"));
    }

    @Test
    void anEqualBackupIsHarmless() throws IOException {
        write("1.json", export);
        write("1.json.orig", export.toPrettyString());

        afterEachOfTwoStarts(true, () -> {
            assertThat(problems()).isEmpty();
            assertThat(warnings).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBackupThatOverridesAWeightIsNamed(boolean skips) throws IOException {
        write("1.json~", export);
        export.withObject("/bindings/0").put("routing_key", "30");
        write("1.json", export);

        afterEachOfTwoStarts(skips, () -> {
            assertThat(problems()).isEmpty();
            assertThat(warnings).singleElement().asString().contains("with key '30'", "1.json~ replaces");
        });
    }

    @Test
    void aBackupThatKeepsADeletedBindingIsNamed() throws IOException {
        write("1.json~", export);
        export.withArray("bindings").remove(1);
        write("1.json", export);

        afterEachOfTwoStarts(
                true,
                () -> assertThat(warnings).singleElement().asString().contains("1.json~ describe it differently"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSkippedPolicyIsListedUntilTheFileIsCorrected(boolean skips) throws IOException {
        write("1.json", POLICY.formatted("shards-per-node"));

        afterEachOfTwoStarts(skips, () -> {
            assertOnlyRow("warning", "policy 'cap'");
            assertThat(warnings).singleElement().asString().contains("shards-per-node");
            assertThat(run(command())).isZero();
        });

        write("1.json", POLICY.formatted("expires").replace("2}", "600000}"));
        afterEachOfTwoStarts(skips, () -> assertThat(problems()).isEmpty());
    }

    @Test
    void aWrongPolicyKeyStopsTheNodeAndNamesItsFile() throws IOException {
        write("1.json", POLICY.formatted("messageTTL"));
        stop();

        assertThatThrownBy(() -> start(true)).hasMessageContainingAll("[messageTTL] are not recognised", "1.json");
    }

    @Test
    void aSkippedFileChangesNothingAndClaimsNoChange() throws IOException {
        write("1.json", export);
        stop();
        start(true);
        assertThat(run("jumpmq ring set x a=20 --yes")).isZero();
        api.delete("queues/%2F/b").expect(204);
        JsonNode before = api.get("definitions").json();

        afterEachOfTwoStarts(true, () -> {
            assertThat(api.get("definitions").json()).isEqualTo(before);
            assertThat(warnings).isEmpty();
            assertThat(problems()).isEmpty();
        });
    }
}
