package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * Adds the last lines of each node's log to a failure, before JUnit deletes them. JUnit loads this for every test
 * class.
 */
public final class NodeLogs implements TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {
    private static final int LINES = 30;
    private static final Set<Path> LOGS = new CopyOnWriteArraySet<>();

    private static final class LastLines extends Exception {
        private static final long serialVersionUID = 1;

        LastLines(Path log, List<String> lines) {
            super(log.getFileName() + "\n" + String.join("\n", lines), null, false, false);
        }
    }

    static void add(Path log) {
        LOGS.add(log);
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        throw withLogs(failure);
    }

    @Override
    public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        throw withLogs(failure);
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        throw withLogs(failure);
    }

    private static Throwable withLogs(Throwable failure) {
        LOGS.removeIf(Files::notExists); // Forgets the deleted logs of earlier tests.
        for (Path log : LOGS) {
            try {
                List<String> lines =
                        new String(Files.readAllBytes(log), UTF_8).lines().toList();
                failure.addSuppressed(new LastLines(
                        log, lines.subList(Math.max(0, lines.size() - LINES), lines.size())));
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        return failure;
    }
}
