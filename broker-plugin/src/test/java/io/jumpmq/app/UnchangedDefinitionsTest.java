package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The setting {@code definitions.skip_if_unchanged}. */
class UnchangedDefinitionsTest {
    private static final String FILE = """
            {"queues": [{"vhost": "/", "name": "mail"}],
             "policies": [{"vhost": "/", "name": "cap", "pattern": "^mail$", "definition": {"max-length": 10}}],
             "global_parameters": [{"name": "last-file", "value": true}]}
            """;

    @TempDir
    private Path folder;

    private JumpMq broker;
    private Api api;

    @AfterEach
    void stop() {
        if (broker != null) {
            broker.close();
        }
    }

    private void restart(Path definitions, boolean skips) throws IOException {
        stop();
        Settings settings = ConfiguredBroker.settings(
                "load_definitions = " + definitions,
                "definitions.skip_if_unchanged = " + skips,
                "jumpmq.data_dir = " + folder.resolve("data"));
        assertThat(settings.warnings()).isEmpty();
        broker = ServerCommand.builder(settings, "127.0.0.1", Map.of(), Resolver.SYSTEM)
                .management(0)
                .start();
        api = Api.of(broker);
    }

    private Path write(String name, String content) throws IOException {
        return Files.writeString(
                Files.createDirectories(folder.resolve("definitions")).resolve(name), content);
    }

    private static void raiseLimit(Api api) {
        api.put("policies/%2F/cap", "{\"pattern\":\"^mail$\",\"definition\":{\"max-length\":1000}}")
                .expect(204);
    }

    private static int limit(Api api) {
        return api.get("policies/%2F/cap")
                .expect(200)
                .json()
                .at("/definition/max-length")
                .asInt();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOperatorsChangeStaysUntilAFileChanges(boolean isDirectory) throws IOException {
        Path file = write("a.json", FILE);
        Path path = isDirectory ? file.getParent() : file;
        restart(path, true);
        raiseLimit(api);

        restart(path, true);
        assertThat(limit(api)).isEqualTo(1000);

        write(isDirectory ? "b.json" : "a.json", isDirectory ? "{}" : FILE + "\n");
        restart(path, true);
        assertThat(limit(api)).isEqualTo(10);

        raiseLimit(api);
        restart(path, false);
        assertThat(limit(api)).isEqualTo(10);
    }

    @Test
    void exportsAndImportsLeaveTheHashAlone() throws IOException {
        Path file = write("a.json", FILE);
        restart(file, true);
        raiseLimit(api);
        assertThat(api.get("global-parameters").text()).contains("imported_definition_hash_value");
        assertThat(api.get("definitions").text()).doesNotContain("imported_definition_hash_value");
        api.post(
                        "definitions",
                        "{\"global_parameters\":[{\"name\":\"imported_definition_hash_value\",\"value\":\"1\"}]}")
                .expect(204);

        restart(file, true);

        assertThat(limit(api)).isEqualTo(1000);
    }

    @Test
    void theAdviceForAKeptQueueMakesTheNextStartImport() throws IOException {
        restart(write("a.json", FILE), true);
        Path file = write("a.json", FILE.replace("\"mail\"", "\"mail\", \"type\": \"quorum\""));
        restart(file, true);
        JsonNode row = api.get("problems").json().at("/problems/0");

        for (String command : List.of(
                row.path("command").asText(), row.path("advice").asText().split("\"", -1)[1])) {
            String line = command.substring("jumpmq ".length()) + " --uri http://127.0.0.1:" + broker.managementPort();
            assertThat(CommandLineRun.of(line.split(" ", -1)).code()).as(line).isZero();
        }
        restart(file, true);

        assertThat(api.get("queues/%2F/mail").expect(200).json().path("type").asText())
                .isEqualTo("quorum");
    }

    @Test
    @Tag("slow")
    void noNodeOrRouterOfAClusterImportsWhatOneHasImported() throws IOException {
        try (RingSite site = new RingSite(folder, 3, true)) {
            site.provide(List.of(FILE));
            site.start(1);
            raiseLimit(Api.of(site.node(1)));

            site.start(2);
            site.start(3);
            site.startRouter().close();
            site.restartAll();

            assertThat(site.running()).allMatch(node -> limit(Api.of(node)) == 1000);
        }
    }
}
