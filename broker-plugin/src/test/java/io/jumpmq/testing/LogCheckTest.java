package io.jumpmq.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

@ExpectedLog("expected by the class")
class LogCheckTest {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.test");

    @TempDir
    private Path folder;

    private static void assertThatTheCheckReports(String text) {
        assertThatThrownBy(LogCheck::verify).isInstanceOf(AssertionError.class).hasMessageContaining(text);
        LogCheck.verify(); // An entry is reported once.
    }

    @Test
    void anErrorFailsATestAndAWarningDoesNot() {
        LOG.warn("a warning");
        LogCheck.verify();

        LOG.error("an error");
        assertThatTheCheckReports("an error");
    }

    @Test
    void anExceptionFailsATestAtAnyLevel() {
        LOG.info("all is well", new IllegalStateException("a defect"));

        assertThatTheCheckReports("IllegalStateException: a defect");
    }

    @Test
    void anExceptionThatEndsAThreadFailsATest() throws InterruptedException {
        Thread thread = new Thread(() -> {
            throw new IllegalStateException("a defect");
        });
        thread.start();
        thread.join();

        assertThatTheCheckReports("IllegalStateException: a defect");
    }

    @Test
    void anExceptionThatEndsAThreadOfTheAmqp10ClientFailsATestOnlyIfOtherCodeTookPart() throws InterruptedException {
        String client = "com.rabbitmq.client.amqp.impl.EventLoop";
        endThreadIn(client, "java.lang.Thread");
        LogCheck.verify();

        endThreadIn(client, "io.jumpmq.Some", "java.lang.Thread");
        assertThatTheCheckReports("IllegalStateException: a defect");
        endThreadIn("java.lang.Thread");
        assertThatTheCheckReports("IllegalStateException: a defect");
    }

    private static void endThreadIn(String... classes) throws InterruptedException {
        IllegalStateException failure = new IllegalStateException("a defect");
        failure.setStackTrace(Stream.of(classes)
                .map(name -> new StackTraceElement(name, "run", null, -1))
                .toArray(StackTraceElement[]::new));
        Thread thread = new Thread(() -> {
            throw failure;
        });
        thread.start();
        thread.join();
    }

    @Test
    @ExpectedLog({"expected by the method", "IOException: no disk"})
    void anExpectedMessageDoesNotHideAnUnexpectedException() {
        LOG.error("expected by the class");
        LOG.error("expected by the method");
        LOG.error("a failure", new IllegalStateException(new IOException("no disk")));
        LogCheck.verify();

        LOG.error("expected by the method", new IOException("no disk", new AssertionError("an invariant")));
        assertThatTheCheckReports("AssertionError: an invariant");
    }

    @Test
    @ExpectedLog("IOException: no disk")
    void theLogOfAProcessIsCheckedByTheSameRules() throws IOException {
        Path log = ProcessLogs.appendTo(folder.resolve("n1.log")).file().toPath();

        append(log, """
                JumpMQ is ready
                2027-01-01 10:00:00.000 WARN  server a warning with the word ERROR in it
                2027-01-01 10:00:00.001 ERROR server expected by the class
                2027-01-01 10:00:00.002 ERROR store a failure
                java.lang.IllegalStateException: wrapped
                \tat io.jumpmq.Some.where(Some.java:1)
                Caused by: java.io.IOException: no disk
                \t... 1 common frames omitted
                """);
        LogCheck.verify();

        append(log, "2027-01-01 10:00:01.000 ERROR server an error\n");
        assertThatTheCheckReports("n1.log: 2027-01-01 10:00:01.000 ERROR server an error");

        append(log, """
                2027-01-01 10:00:02.000 WARN  cluster expected by the class
                java.lang.AssertionError: an invariant
                \tat io.jumpmq.Some.where(Some.java:1)
                2027-01-01 10:00:03.000 INFO  server all is well
                """);
        assertThatTheCheckReports("AssertionError: an invariant");

        append(log, "Exception in thread \"main\" java.lang.NoClassDefFoundError: Some\n");
        assertThatTheCheckReports("NoClassDefFoundError");
    }

    @Test
    void aLeakedBufferFailsATest() {
        for (int i = 0; i < 1_000; i++) {
            ByteBufAllocator.DEFAULT.directBuffer(1);
        }

        Throwable report = null;
        for (int collections = 0; report == null && collections < 20; collections++) {
            System.gc();
            for (int i = 0; i < 1_000; i++) { // The detector looks for leaks when it tracks a further buffer.
                ByteBufAllocator.DEFAULT.directBuffer(1).release();
            }
            report = catchThrowable(LogCheck::verify);
        }

        assertThat(report).hasMessageContainingAll("LEAK: ByteBuf.release()", "aLeakedBufferFailsATest");
    }

    @Test
    void aFailureShowsTheEndOfEachProcessLog() throws IOException {
        append(ProcessLogs.appendTo(folder.resolve("n1.log")).file().toPath(), "early\n".repeat(100) + "last\n");

        assertThat(ProcessLogs.addLastLines(new AssertionError()).getSuppressed())
                .singleElement()
                .satisfies(
                        lines -> assertThat(lines.getMessage()).hasLineCount(31).endsWith("last"));
    }

    private static void append(Path log, String text) throws IOException {
        Files.writeString(log, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
