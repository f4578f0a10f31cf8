package io.jumpmq.management.definitions;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import io.jumpmq.text.Saved;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** An import tells its caller what was imported, what was skipped and what has no effect. */
class ImportReportTest {
    private static final String WHOLE = """
        {"rabbit_version": "4.1.0", "queues": [{"name": "süd", "vhost": "/"}], "shovels": []}
        """;
    private static final String PARTIAL = """
        {"exchanges": [{"name": "delay", "vhost": "/", "type": "x-delayed-message",
                        "arguments": {"x-delayed-type": "x-recent-history"}}],
         "queues": [{"name": "events", "vhost": "/", "type": "stream"}, {"name": "jobs", "vhost": "/"}],
         "parameters": [{"component": "shovel", "vhost": "/", "name": "move", "value": {"src-protocol": "amqp10"}}],
         "bindings": [{"source": "delay", "vhost": "/", "destination": "jobs", "routing_key": "k"},
                      {"source": "amq.topic", "vhost": "/", "destination": "events"}]}
        """;
    private static final List<String> SKIPPED = List.of(
            "shovel parameter 'move' in vhost '/': Validation failed: AMQP 1.0 shovels are not supported: set src-protocol to amqp091",
            "queue 'events' in vhost '/': streams are not supported",
            "exchange 'delay' in vhost '/': unsupported exchange type x-recent-history: no plugin provides it",
            "binding from exchange 'delay' to queue 'jobs' with key 'k' in vhost '/': its source was skipped",
            "binding from exchange 'amq.topic' to queue 'events' with key '' in vhost '/': its destination was skipped");
    private static final String MIRRORED = """
        {"policies": [{"vhost": "/", "name": "ha", "pattern": "",
                       "definition": {"ha-mode": "nodes", "ha-params": ["rabbit@a", "rabbit@b"]}}],
         "queues": [{"name": "q", "vhost": "/", "type": "quorum", "arguments": {"x-quorum-initial-group-size": 3}}]}
        """;

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("jumpmq.definitions");
    private JumpMq broker;
    private Api api;

    private static JumpMq.Builder builder() {
        return JumpMq.builder().host("127.0.0.1").port(-1).management(0);
    }

    @BeforeEach
    void start() {
        log.start();
        logger.addAppender(log);
        broker = builder().start();
        api = Api.of(broker);
    }

    @AfterEach
    void stop() {
        broker.close();
        logger.detachAppender(log);
    }

    private CommandLineRun ctl(byte[] file) {
        return CommandLineRun.withInput(
                file, "ctl", "import_definitions", "--uri", "http://127.0.0.1:" + broker.managementPort());
    }

    private CommandLineRun ctl(String file) {
        return ctl(file.getBytes(UTF_8));
    }

    private static List<String> remarks(JsonNode report, String kind) {
        return report.path(kind)
                .valueStream()
                .map(item -> item.path("description").asText() + ": "
                        + item.path("reason").asText())
                .toList();
    }

    @Test
    void aCompleteImportReportsSuccessHoweverTheFileWasSaved() {
        for (Saved saved : Saved.values()) {
            api.send("POST", "definitions", saved.bytes(WHOLE)).expect(204);
            api.delete("queues/%2F/s%C3%BCd").expect(204);
            CommandLineRun run = ctl(saved.bytes(WHOLE));
            assertThat(run.code()).isZero();
            assertThat(run.out()).endsWith(" ...\nImported 1 queue.\n");
            api.delete("queues/%2F/s%C3%BCd").expect(204);
        }
        JsonNode report = api.post("definitions?report=true", WHOLE).expect(200).json();
        assertThat(report.path("complete").asBoolean()).isTrue();
        assertThat(report.path("imported").findValuesAsText("name")).containsExactly("süd");
    }

    @Test
    void httpNamesWhatWasImportedAndWhatWasSkipped() {
        JsonNode report = api.post("definitions", PARTIAL).expect(200).json();
        assertThat(report.path("complete").asBoolean(true)).isFalse();
        assertThat(report.path("summary").asText()).isEqualTo("Imported 1 queue. Skipped 5.");
        assertThat(report.path("imported").findValuesAsText("name")).containsExactly("jobs");
        assertThat(remarks(report, "skipped")).isEqualTo(SKIPPED);
        api.get("queues/%2F/jobs").expect(200);
    }

    @Test
    void ctlNamesTheSkippedElementsAndFails() {
        CommandLineRun run = ctl(PARTIAL);
        assertThat(run.code()).isEqualTo(65);
        assertThat(run.out()).contains("queue 'jobs' in vhost '/'").doesNotContain("Success", "All of it");
        assertThat(run.err()).contains(SKIPPED);
    }

    @Test
    void theLogNamesTheSkippedElementsAtStartup() {
        builder().definitions(PARTIAL.getBytes(UTF_8)).start().close();
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsAll(
                        SKIPPED.stream().map(line -> "Not imported: " + line).toList());
    }

    @Test
    void elementsThatAreSkippedForOneReasonShareALogLine() {
        String streams = IntStream.range(0, 25)
                .mapToObj(number -> "{\"name\": \"s" + number + "\", \"vhost\": \"/\", \"type\": \"stream\"}")
                .collect(Collectors.joining(", ", "{\"queues\": [", "]}"));

        assertThat(api.post("definitions", streams).expect(200).json().path("skipped"))
                .hasSize(25);
        assertThat(log.list)
                .filteredOn(event -> event.getLevel().equals(Level.WARN))
                .extracting(ILoggingEvent::getFormattedMessage)
                .singleElement()
                .asString()
                .startsWith("Not imported: queue 's0' in vhost '/', queue 's1'")
                .endsWith(" and 5 more: streams are not supported");
    }

    @Test
    void misspeltSectionsAndFieldsAreReported() {
        CommandLineRun section = ctl("{\"Queues\": [{\"name\": \"q\", \"vhost\": \"/\"}]}");
        assertThat(section.code()).isEqualTo(65);
        assertThat(section.out()).contains("Nothing was imported.");
        assertThat(section.err()).contains("section 'Queues': unknown section; did you mean 'queues'?");
        CommandLineRun field = ctl("{\"queues\": [{\"name\": \"q\", \"vhost\": \"/\", \"autoDelete\": true}]}");
        assertThat(field.out()).doesNotContain("All of it");
        assertThat(field.err()).contains("the field 'autoDelete' is ignored; did you mean 'auto_delete'?");
    }

    @Test
    void typingMistakesInFieldsAndLimitsAreReported() {
        String file = """
            {"vhosts": [{"name": "v", "tracing": true, "limits": {"max-queues": 5, "max-conections": 1}}],
             "users": [{"name": "ann", "pasword": "p", "tags": [], "limits": {"max-chanels": 1}}],
             "queues": [{"name": "a", "vhost": "v", "durabel": false, "argumnets": {}, "node": "n"},
                        {"name": "b", "vhost": "v", "args": {}}]}
            """;
        assertThat(remarks(api.post("definitions", file).expect(200).json(), "warnings"))
                .hasSize(7)
                .asString()
                .contains(
                        "tracing is not",
                        "'max-conections' is ignored",
                        "'max-chanels' is ignored",
                        "mean 'password'",
                        "mean 'durable'",
                        "'argumnets' is ignored",
                        "'args' is ignored");
        assertThat(api.get("vhost-limits/v").json().at("/0/value/max-queues").asInt())
                .isEqualTo(5);
    }

    @Test
    void anImportIntoOneVirtualHostReportsTheUsersThatItSkips() {
        String file = "{\"users\": [{\"name\": \"ann\"}], \"queues\": [{\"name\": \"q\"}]}";
        assertThat(remarks(api.post("definitions/%2F", file).expect(200).json(), "skipped"))
                .containsExactly("user 'ann': users cannot be imported into a single virtual host");
    }

    @Test
    void aBadFileIsRefusedInTheSameWordsEverywhere() {
        refused("", "the file is empty");
        refused(" \n", "the file is empty");
        refused("null", "not a JSON object");
        refused("{\n \"queues\": [],\n}", "invalid JSON at line 3, column 1");
        refused("{\"queues\": [], \"queues\": []}", "Duplicate");
        refused("{}\n{}", "more text follows");
        refused(
                "{\n\"queues\": [{\"name\": \"süd\"}]}",
                "line 2, column 24: the text is not UTF-8: save the file as UTF-8");
        refused("{\"queues\": [{\"vhost\": \"/\"}]}", "queues[0]: a queue needs a name");
        refused("{\"queues\": [{\"name\": \"q\"}]}", "queues[0] ('q'): a queue needs the field \"vhost\"");
    }

    private void refused(String latin1, String why) {
        byte[] file = latin1.getBytes(ISO_8859_1);
        assertThat(api.send("POST", "definitions", file)
                        .expect(400)
                        .json()
                        .path("reason")
                        .asText())
                .contains(why);
        CommandLineRun run = ctl(file);
        assertThat(run.code()).isNotZero();
        assertThat(run.err()).contains(why);
        assertThatThrownBy(() -> builder().definitions(file).start()).hasMessageContaining(why);
    }

    @Test
    void settingsThatAskForMissingReplicasAreImportedWithAWarning() {
        assertThat(remarks(api.post("definitions", MIRRORED).expect(200).json(), "warnings"))
                .satisfiesExactly(
                        policy ->
                                assertThat(policy).contains("policy 'ha'", "mirroring (ha-mode = nodes) has no effect"),
                        queue -> assertThat(queue)
                                .contains("queue 'q'", "x-quorum-initial-group-size = 3 exceeds the number of nodes"));
        CommandLineRun run = ctl(MIRRORED);
        assertThat(run.code()).isZero();
        assertThat(run.out()).doesNotContain("All of it");
        assertThat(run.err()).contains("Warning: policy 'ha'");
    }

    @Test
    void aListOfMirrorsSurvivesARestartAndIsExportedAsAList(@TempDir Path folder) {
        builder()
                .dataDirectory(folder)
                .definitions(MIRRORED.getBytes(UTF_8))
                .start()
                .close();
        try (JumpMq restarted = builder().dataDirectory(folder).start()) {
            assertThat(Api.of(restarted).get("definitions").json().findValue("ha-params"))
                    .isEqualTo(Api.json("[\"rabbit@a\", \"rabbit@b\"]"));
        }
    }

    @Test
    void anImportRemovesLineBreaksFromNamesAndRecordsItsUser() {
        api.post("definitions/%2F", """
            {"queues": [{"name": "two\\nlines"}], "exchanges": [{"name": "ring\\r\\n", "type": "x-consistent-hash"}],
             "bindings": [{"source": "ring\\r\\n", "destination": "two\\nlines", "routing_key": "1"}]}
            """).expect(204);
        assertThat(api.get("bindings/%2F/e/ring/q/twolines").json()).hasSize(1);
        assertThat(api.get("rings/%2F/ring/history").json().findValuesAsText("user"))
                .containsExactly("guest");
    }
}
