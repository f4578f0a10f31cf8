package io.jumpmq.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import io.jumpmq.config.LogOptions;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.io.BufferedOutputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.LoggerFactory;

/** Configures the log's levels, formats and destinations from the settings. */
public record LogSettings(Settings settings) {
    private static final String NO_FILE = "false";
    private static final String LOGGER = "jumpmq.server";
    private static final Duration FLUSH_LIMIT = Duration.ofSeconds(2);

    /** Leaves time to compress a rotated file. */
    private static final Duration FILE_LIMIT = Duration.ofSeconds(10);

    /**
     * Applies the settings, unless the property {@code logback.configurationFile} is set.
     *
     * @return the buffer of the last log lines
     * @throws IllegalArgumentException if the log file cannot be written
     */
    public RecentLog apply() {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        RecentLog recent = recent(context);
        if (System.getProperty("logback.configurationFile") != null) {
            root.addAppender(recent);
            return recent;
        }
        List<Appender<ILoggingEvent>> wanted = appenders(context);
        root.detachAndStopAllAppenders();
        wanted.forEach(root::addAppender);
        root.addAppender(recent);
        ConsoleLog.limit(level(settings.get(Options.LOG_DEFAULT_LEVEL)));
        settings.find(Options.LOG_CONNECTION_LEVEL)
                .ifPresent(level -> context.getLogger("jumpmq.connection").setLevel(level(level)));
        return recent;
    }

    private static RecentLog recent(LoggerContext context) {
        RecentLog recent = new RecentLog();
        recent.setContext(context);
        recent.start();
        return recent;
    }

    List<Appender<ILoggingEvent>> appenders(LoggerContext context) {
        List<Appender<ILoggingEvent>> all = new ArrayList<>();
        if (settings.get(Options.LOG_CONSOLE)) {
            all.add(appender(console(context), Options.LOG_TO_CONSOLE, context));
        }
        file().ifPresent(file -> all.add(appender(queued(file, context), Options.LOG_TO_FILE, context)));
        return all;
    }

    @SuppressWarnings("SystemOut") // This is the log's way to it.
    private QueuedOutput console(LoggerContext context) {
        OutputStream stream = settings.get(Options.LOG_CONSOLE_STREAM).equals("stdout") ? System.out : System.err;
        OutputStream console = new BufferedOutputStream(stream) {
            @Override
            public void close() {} // The process's stream outlives the log.
        };
        return QueuedOutput.start(
                "jumpmq-console",
                console,
                dropped -> context.getLogger(LOGGER)
                        .warn(
                                "The console's reader is too slow: dropped {} log lines from the console. Set log.file to keep them",
                                dropped));
    }

    private QueuedOutput queued(Path file, LoggerContext context) {
        return QueuedOutput.start(
                "jumpmq-log-file",
                new LogFile(file, settings, context),
                dropped -> context.getLogger(LOGGER)
                        .warn("The log file's disk is too slow: dropped {} log lines from the file {}", dropped, file));
    }

    /** Waits up to 2 s for each destination to have all lines so far. Call it before the process prints something else, or halts. */
    public static void flush() {
        outputs().forEach(output -> output.awaitWritten(FLUSH_LIMIT));
    }

    /** As {@link #flush}, but it gives the file more time. Call it at the end of a shutdown or of a failed start. */
    public static void finish() {
        for (QueuedOutput output : outputs()) {
            if (output.target() instanceof LogFile && !output.awaitWritten(FILE_LIMIT)) {
                LoggerFactory.getLogger(LOGGER)
                        .warn(
                                "The log file lacks its last lines: its disk has not taken them within {} s",
                                FILE_LIMIT.toSeconds());
            }
        }
        flush();
    }

    /** Logs an error only in the log file, if there is one. It is for a text that the process also prints by itself. */
    public static void errorInFile(String message) {
        Logger logger = (Logger) LoggerFactory.getLogger(LOGGER);
        for (Appender<ILoggingEvent> appender : appenders()) {
            if (writesToFile(appender)) {
                appender.doAppend(new LoggingEvent(Logger.FQCN, logger, Level.ERROR, message, null, null));
            }
        }
    }

    private static boolean writesToFile(Appender<ILoggingEvent> appender) {
        return appender instanceof FileAppender<ILoggingEvent>
                || (appender instanceof OutputStreamAppender<ILoggingEvent> stream
                        && stream.getOutputStream() instanceof QueuedOutput queued
                        && queued.target() instanceof LogFile);
    }

    /** The log file; empty if there is none. */
    public Optional<Path> file() {
        String name = settings.find(Options.LOG_FILE).orElse("");
        boolean isWanted = settings.isSet(Options.LOG_DIRECTORY)
                || !settings.get(Options.LOG_CONSOLE)
                || Options.fileLog().stream().anyMatch(settings::isSet);
        if (name.equals(NO_FILE) || (name.isEmpty() && !isWanted)) {
            return Optional.empty();
        }
        return Optional.of(Path.of(settings.get(Options.LOG_DIRECTORY))
                .resolve(name.isEmpty() ? settings.get(Options.NODE_NAME) + ".log" : name));
    }

    private Encoder<ILoggingEvent> encoder(LogOptions options, LoggerContext context) {
        Encoder<ILoggingEvent> encoder =
                settings.get(options.formatter()).equals("json") ? new JsonLines() : new TextLines();
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }

    private Appender<ILoggingEvent> appender(QueuedOutput output, LogOptions options, LoggerContext context) {
        OutputStreamAppender<ILoggingEvent> appender = new OutputStreamAppender<>();
        appender.addFilter(threshold(settings.get(options.level())));
        appender.setContext(context);
        appender.setEncoder(encoder(options, context));
        appender.setOutputStream(output);
        appender.start();
        return appender;
    }

    /** Sets the lowest level that is logged, for all destinations. */
    public static void limit(String level) {
        ConsoleLog.limit(level(level));
        appenders().forEach(appender -> {
            appender.clearAllFilters();
            appender.addFilter(threshold(level));
        });
    }

    /**
     * Rotates the log file, after the lines so far. A file that rotates by date, or that an external tool rotates, is
     * only reopened.
     *
     * @throws IllegalArgumentException if there is no log file, or its disk does not respond in time
     */
    public static void rotate() {
        List<CompletableFuture<Void>> rotations = new ArrayList<>();
        for (QueuedOutput output : outputs()) {
            if (output.target() instanceof LogFile file) {
                rotations.add(CompletableFuture.runAsync(file::rotate, output::execute));
            }
        }
        for (Appender<ILoggingEvent> appender : appenders()) {
            if (appender instanceof FileAppender<ILoggingEvent> file) { // From the user's own Logback configuration.
                rotations.add(CompletableFuture.runAsync(() -> LogFile.rotate(file), Runnable::run));
            }
        }
        if (rotations.isEmpty()) {
            throw new IllegalArgumentException(
                    "there is no log file to rotate: " + Options.LOG_FILE.key() + " is not set");
        }
        rotations.forEach(LogSettings::awaitRotation);
    }

    private static void awaitRotation(CompletableFuture<Void> rotation) {
        try {
            rotation.get(FILE_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IllegalArgumentException(
                    "the rotation of the log file has not finished within " + FILE_LIMIT.toSeconds()
                            + " s, and continues in the background: check the file's disk",
                    e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot rotate the log file", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static List<QueuedOutput> outputs() {
        List<QueuedOutput> all = new ArrayList<>();
        for (Appender<ILoggingEvent> appender : appenders()) {
            if (appender instanceof OutputStreamAppender<ILoggingEvent> stream
                    && stream.getOutputStream() instanceof QueuedOutput queued) {
                all.add(queued);
            }
        }
        return all;
    }

    private static List<Appender<ILoggingEvent>> appenders() {
        List<Appender<ILoggingEvent>> all = new ArrayList<>();
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME))
                .iteratorForAppenders()
                .forEachRemaining(all::add);
        return all;
    }

    private static ThresholdFilter threshold(String level) {
        ThresholdFilter threshold = new ThresholdFilter();
        threshold.setLevel(level(level).toString());
        threshold.start();
        return threshold;
    }

    private static Level level(String word) {
        return switch (word) {
            case "debug" -> Level.DEBUG;
            case "warning" -> Level.WARN;
            case "error" -> Level.ERROR;
            case "none" -> Level.OFF;
            default -> Level.INFO;
        };
    }
}
