package io.jumpmq.testing;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;

import io.jumpmq.broker.Broker;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * Fails a test if a broker logs an error or an exception that the test has not named in {@link ExpectedLog}. It covers
 * the brokers and simulations in this JVM, and the processes in {@link ProcessLogs}. JUnit loads it for every test class.
 *
 * <p>The broker survives many internal errors by design, such as one in a single request. Without this check, a test
 * would notice them only if they changed its result.
 */
public final class LogCheck
        implements BeforeAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                TestExecutionExceptionHandler,
                LifecycleMethodExecutionExceptionHandler {
    private static final int SHOWN = 5;

    /** The watchdog warns of a slow turn with the thread's stack. That is no exception, and a busy machine causes it. */
    private static final String SLOW_TURN = "java.lang.Throwable: the stack of thread";

    private static final InProcessLog IN_PROCESS = InProcessLog.install();

    /** What the running test expects. The tests of one JVM run one after the other. */
    private static volatile List<String> expected = List.of();

    /**
     * Fails if an unexpected error has been logged since the last check. A randomized test calls this after each seed,
     * so that its failure names the seed.
     */
    public static void verify() {
        List<LoggedFailure> failures = IN_PROCESS.takeFailures();
        failures.addAll(ProcessLogs.takeFailures());
        failures.removeIf(failure -> failure.subject().startsWith(SLOW_TURN));
        failures.removeIf(failure -> expected.stream().anyMatch(failure.subject()::contains));
        if (failures.isEmpty()) {
            return;
        }
        Map<String, String> kinds = new LinkedHashMap<>();
        failures.forEach(failure -> kinds.putIfAbsent(failure.subject().replaceAll("\\d+", ""), failure.text()));
        throw new AssertionError("The broker logged " + failures.size()
                + " errors or exceptions that the test does not name in @ExpectedLog:\n"
                + kinds.values().stream().limit(SHOWN).collect(Collectors.joining("\n")));
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        if (!Broker.class.desiredAssertionStatus()) {
            throw new IllegalStateException("The tests need assertions: run Java with -ea");
        }
        expect(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        expect(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        verify();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        expect(context);
        verify();
    }

    /** Adopts the expectations of a test and of the classes around it. */
    private static void expect(ExtensionContext test) {
        List<String> texts = new ArrayList<>();
        for (ExtensionContext context = test;
                context != null;
                context = context.getParent().orElse(null)) {
            findAnnotation(context.getElement(), ExpectedLog.class)
                    .ifPresent(annotation -> texts.addAll(List.of(annotation.value())));
        }
        expected = texts;
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        throw ProcessLogs.addLastLines(failure);
    }

    @Override
    public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        throw ProcessLogs.addLastLines(failure);
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        throw ProcessLogs.addLastLines(failure);
    }
}
