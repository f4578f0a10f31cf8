package io.jumpmq.app.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.status.Status;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.config.Settings;
import io.jumpmq.testing.Timeouts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log's destinations and formats, tested in a separate Logback context. */
class LogSettingsTest {
    @TempDir
    private Path directory;

    private final LoggerContext context = new LoggerContext();

    @BeforeEach
    void start() {
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.start();
    }

    @AfterEach
    void stop() {
        context.stop();
    }

    /** A logger with the appenders that these settings configure. */
    private Logger logger(String... lines) {
        Settings.Builder settings = new Settings.Builder().set("", "log.dir", directory.toString());
        for (String line : lines) {
            String[] parts = line.split(" = ", 2);
            settings.set("", parts[0], parts[1]);
        }
        Logger logger = context.getLogger("jumpmq.test");
        logger.setLevel(Level.DEBUG);
        for (Appender<ILoggingEvent> appender : new LogSettings(settings.build()).appenders(context)) {
            context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
        }
        return logger;
    }

    /** A file of the log's directory, once all lines so far are written. */
    private Path written(String name) {
        context.getLogger(Logger.ROOT_LOGGER_NAME).iteratorForAppenders().forEachRemaining(appender -> {
            QueuedOutput output = (QueuedOutput) ((OutputStreamAppender<ILoggingEvent>) appender).getOutputStream();
            assertThat(output.awaitWritten(Timeouts.DURATION)).isTrue();
        });
        return directory.resolve(name);
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.list(written(""))) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    @Test
    void aFileReceivesOnlyLinesAtOrAboveItsLevel() throws IOException {
        Logger logger = logger("log.console = false", "log.file.level = warning", "nodename = rabbit@here");
        logger.info("quiet");
        logger.warn("loud");
        assertThat(written("rabbit@here.log"))
                .content()
                .contains("WARN  test loud")
                .doesNotContain("quiet");
    }

    @ParameterizedTest
    @ValueSource(strings = {"log.file.level = info", "log.file.rotation.size = 1000000"})
    void aFileThatWasRenamedOrDeletedIsOpenedAgain(String setting) throws IOException {
        Logger logger = logger("log.console = false", "log.file = a.log", setting);
        logger.info("first");
        Path file = written("a.log");

        Files.move(file, directory.resolve("old"));
        logger.info("second");
        assertThat(written("old")).content().contains("first").doesNotContain("second");
        assertThat(file).content().contains("second");

        Files.delete(file);
        logger.info("third");
        assertThat(written("a.log")).content().contains("third");
    }

    /** A named pipe without a reader blocks its writer, as a frozen file system does. */
    @ParameterizedTest
    @DisabledOnOs(OS.WINDOWS)
    @ValueSource(
            strings = {"log.file.rotation.size = 0", "log.file.rotation.size = 100MB", "log.file.rotation.date = $M1D0"
            })
    @Tag("slow")
    void aFileThatHangsDelaysNoThreadAndLearnsWhatItMissed(String setting) throws Exception {
        Logger logger = logger("log.console = false", "log.file = a.log", setting);
        Path file = directory.resolve("a.log");
        Files.move(file, directory.resolve("old"));
        assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor())
                .isZero();
        String text = "x".repeat(QueuedOutput.MAX_WAITING_BYTES / 8);
        int count = 20;

        CompletableFuture.runAsync(() -> IntStream.range(0, count).forEach(line -> logger.info(text)))
                .get(Timeouts.SECONDS, TimeUnit.SECONDS);

        Pattern warning = Pattern.compile("dropped (\\d+) log lines from the file");
        int written = 0;
        int dropped = 0;
        try (BufferedReader lines = Files.newBufferedReader(file)) {
            while (written + dropped < count) {
                String line = lines.readLine();
                if (line.endsWith(text)) {
                    written++;
                } else {
                    Matcher found = warning.matcher(line);
                    assertThat(found.find()).as(line).isTrue();
                    dropped += Integer.parseInt(found.group(1));
                }
            }
        }
        assertThat(dropped).isPositive().isEqualTo(count - written);
    }

    @Test
    void controlCharactersInAMessageCannotForgeALine() throws IOException {
        logger("log.console = false", "log.file = a.log")
                .info("user '{}' logged in", "ü\n2026-01-01 00:00:00.000 INFO  audit user\u2028\u0085\u001b[31m");
        assertThat(Files.readAllLines(written("a.log")))
                .singleElement()
                .asString()
                .matches(
                        "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{3} INFO  test user 'ü 2026-01-01 00:00:00.000 INFO  audit user \\[31m' logged in");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plaintext", "json"})
    void bidirectionalControlsAreEscapedInMessagesAndExceptions(String format) throws IOException {
        String name = "a\u202e\u2067\u200f\u061cb";
        logger("log.console = false", "log.file = a.log", "log.file.formatter = " + format)
                .warn("queue '{}' failed", name, new IllegalStateException("no queue " + name));
        String escaped = "a\\u202e\\u2067\\u200f\\u061cb";
        assertThat(written("a.log")).content().contains("queue '" + escaped + "' failed", "no queue " + escaped);
    }

    @Test
    void jsonHasRabbitMqsFieldsAndOneObjectALine() throws IOException {
        Logger logger = logger("log.console = false", "log.file = a.log", "log.file.formatter = json");
        logger.warn("two\nlines \"quoted\"", new IllegalStateException("why"));
        logger.info("next");
        List<String> lines = Files.readAllLines(written("a.log"));
        assertThat(lines).hasSize(2);
        JsonNode line = new ObjectMapper().readTree(lines.get(0));
        assertThat(line.path("level").asText()).isEqualTo("warning");
        assertThat(line.path("msg").asText()).isEqualTo("two\nlines \"quoted\"");
        assertThat(line.path("domain").asText()).isEqualTo("jumpmq.test");
        assertThat(line.path("exception").asText()).contains("IllegalStateException: why");
        assertThat(line.path("time").asText())
                .matches("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{6}[+-]\\d\\d:\\d\\d");
    }

    @Test
    void aFileRotatesBySizeAndOnlyTheConfiguredNumberAreKept() throws IOException {
        Logger logger = logger(
                "log.console = false",
                "log.file = a.log",
                "log.file.rotation.size = 1kB",
                "log.file.rotation.count = 2",
                "log.file.rotation.compress = false");
        for (int i = 0; i < 200; i++) {
            logger.info("line {} of a text that is long enough to fill a file soon", i);
        }
        assertThat(files()).isSubsetOf("a.log", "a.log.0", "a.log.1").contains("a.log");
    }

    @Test
    void allOfRabbitMqsRotationPeriodsAreAccepted() throws IOException {
        for (String period : List.of("$H0", "$D0", "$D23", "$W0D23", "$M1D0")) {
            for (String size : List.of("0", "10MB")) {
                Logger logger = logger(
                        "log.console = false",
                        "log.file = p" + files().size() + ".log",
                        "log.file.rotation.date = " + period,
                        "log.file.rotation.size = " + size);
                logger.info("there");
            }
        }
        assertThat(files()).hasSize(10);
        assertThat(context.getStatusManager().getCopyOfStatusList())
                .noneMatch(status -> status.getEffectiveLevel() > Status.INFO);
    }

    @Test
    void aFileThatCannotBeWrittenStopsTheStart() throws IOException {
        Files.createDirectory(directory.resolve("taken"));
        assertThatThrownBy(() -> logger("log.file = taken"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("cannot write the log file");
    }
}
