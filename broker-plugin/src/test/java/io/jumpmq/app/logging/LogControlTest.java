package io.jumpmq.app.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import io.jumpmq.config.Settings;
import io.jumpmq.testing.ExpectedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Operators change the level and rotate the log of a running process. */
@ExpectedLog({"ROOT old", "ROOT new"})
class LogControlTest {
    @TempDir
    private Path directory;

    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Level before = root.getLevel();
    private final List<Appender<ILoggingEvent>> added = new ArrayList<>();

    private void log(String... lines) {
        Settings.Builder settings =
                new Settings.Builder().set("", "log.dir", directory.toString()).set("", "log.file", "x.log");
        for (String line : lines) {
            String[] parts = line.split(" = ", 2);
            settings.set("", parts[0], parts[1]);
        }
        settings.set("", "log.console", "false");
        added.addAll(new LogSettings(settings.build()).appenders((LoggerContext) LoggerFactory.getILoggerFactory()));
        added.forEach(root::addAppender);
    }

    @AfterEach
    void tidyUp() {
        LogSettings.finish();
        added.forEach(appender -> {
            root.detachAppender(appender);
            appender.stop();
        });
        root.setLevel(before);
    }

    private String text(String file) throws Exception {
        LogSettings.finish();
        return Files.readString(directory.resolve(file));
    }

    @Test
    void aNewLevelAppliesAtOnceToAllDestinations() throws Exception {
        log();
        LogSettings.limit("error");
        root.warn("quiet");
        LogSettings.limit("debug");
        root.debug("loud");
        assertThat(text("x.log")).contains("loud").doesNotContain("quiet");
    }

    @Test
    void rotatingBeginsANewFile() throws Exception {
        log();
        root.error("old");
        LogSettings.rotate();
        root.error("new");
        assertThat(text("x.log")).contains("new").doesNotContain("old");
        assertThat(text("x.log.0")).contains("old");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1MB"})
    void aFileThatRotatesByDateKeepsGettingLines(String size) throws Exception {
        log("log.file.rotation.date = $M1", "log.file.rotation.size = " + size);
        root.error("old");
        LogSettings.rotate();
        root.error("new");
        assertThat(text("x.log")).contains("old", "new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1MB"})
    void rotatingAfterARotationByDateKeepsTheEarlierPeriodsLines(String size) throws Exception {
        Path file = Files.writeString(directory.resolve("x.log"), "earlier period\n");
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(Duration.ofDays(32))));
        log("log.file.rotation.date = $M1", "log.file.rotation.size = " + size);
        root.error("old");
        LogSettings.rotate();
        root.error("new");
        LogSettings.finish();
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files.filter(other -> !other.equals(file)))
                    .singleElement(InstanceOfAssertFactories.PATH)
                    .hasContent("earlier period");
        }
        assertThat(text("x.log")).contains("old", "new");
    }

    @Test
    void aFileThatAnExternalToolRotatesIsReopened() throws Exception {
        log("log.file.rotation.size = 0");
        root.error("old");
        LogSettings.finish();
        Files.move(directory.resolve("x.log"), directory.resolve("moved"));
        LogSettings.rotate();
        root.error("new");
        assertThat(text("moved")).contains("old").doesNotContain("new");
        assertThat(text("x.log")).contains("new").doesNotContain("old");
    }

    @Test
    void withoutAFileThereIsNothingToRotate() {
        assertThatThrownBy(LogSettings::rotate).hasMessage("there is no log file to rotate: log.file is not set");
    }
}
