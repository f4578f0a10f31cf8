package io.jumpmq.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The log files of the brokers that tests run as processes, which {@link LogCheck} reads. Thread-safe. */
public final class ProcessLogs {
    /** The Java option that enables JumpMQ's assertions. Every broker process that a test starts must have it. */
    public static final String ASSERTIONS = "-ea:io.jumpmq...";

    private static final int LAST_LINES = 30;

    /** How many lines of each file have been checked. */
    private static final Map<Path, Integer> CHECKED = new LinkedHashMap<>();

    private static final class LastLines extends Exception {
        private static final long serialVersionUID = 1;

        LastLines(Path log, List<String> lines) {
            super(log.getFileName() + "\n" + String.join("\n", lines), null, false, false);
        }
    }

    private ProcessLogs() {}

    /** Appends a process's output to the file, which is checked from now on. */
    public static synchronized Redirect appendTo(Path log) {
        if (Files.notExists(log)) {
            CHECKED.remove(log);
        }
        CHECKED.putIfAbsent(log, 0);
        return Redirect.appendTo(log.toFile());
    }

    /** The failures that the processes have logged since the last call. */
    static synchronized List<LoggedFailure> takeFailures() {
        List<LoggedFailure> failures = new ArrayList<>();
        for (Path log : existing()) {
            List<String> lines = completeLines(log);
            for (LoggedFailure failure : LoggedFailure.in(lines.subList(CHECKED.get(log), lines.size()))) {
                failures.add(new LoggedFailure(failure.subject(), log.getFileName() + ": " + failure.text()));
            }
            CHECKED.put(log, lines.size());
        }
        return failures;
    }

    /** Adds the last lines of each log to a test's failure, because JUnit deletes the files. */
    static synchronized Throwable addLastLines(Throwable failure) {
        for (Path log : existing()) {
            List<String> lines = completeLines(log);
            failure.addSuppressed(new LastLines(
                    log, lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size())));
        }
        return failure;
    }

    /** Forgets the deleted logs of earlier tests, and returns the others. */
    private static List<Path> existing() {
        CHECKED.keySet().removeIf(Files::notExists);
        return List.copyOf(CHECKED.keySet());
    }

    private static List<String> completeLines(Path log) {
        try {
            String text = new String(Files.readAllBytes(log), UTF_8);
            return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
