package io.jumpmq.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.testing.LogCheck;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GuardedTimerTest {
    private final GuardedTimer timer = new GuardedTimer("test-timer");

    @AfterEach
    void close() {
        timer.close();
    }

    /** Runs a periodic task that throws these errors, one in each run, and waits for the run after them. */
    private void failWith(Error... failures) throws InterruptedException {
        CountDownLatch runs = new CountDownLatch(failures.length + 1);
        timer.repeat(
                () -> {
                    int run = failures.length + 1 - (int) runs.getCount();
                    runs.countDown();
                    if (run < failures.length) {
                        throw failures[run];
                    }
                },
                1);
        assertThat(runs.await(30, TimeUnit.SECONDS)).as("the task runs again").isTrue();
    }

    @Test
    void aFailureIsLoggedWithItsStackAndTheTaskRunsAgain() throws InterruptedException {
        failWith(new AssertionError("an invariant"));

        assertThatThrownBy(LogCheck::verify)
                .hasMessageContainingAll("thread test-timer", "AssertionError: an invariant", "at io.jumpmq.watch.");
    }

    @Test
    void aRepeatedFailureIsLoggedOnceAndHidesNoOther() throws InterruptedException {
        Error repeated = new AssertionError("an invariant");
        failWith(repeated, repeated, repeated, new LinkageError("a class"));

        assertThatThrownBy(LogCheck::verify).hasMessageContainingAll("logged 2 errors", "an invariant", "a class");
    }

    @Test
    void aFailureThatSeveralSingleTasksRepeatIsLoggedOnce() throws InterruptedException {
        Error repeated = new AssertionError("an invariant");
        for (Error failure : List.of(repeated, new LinkageError("a class"), repeated, repeated)) {
            timer.runSoon(() -> {
                throw failure;
            });
        }
        assertThat(timer.awaitDueTasks(30_000)).isTrue();

        assertThatThrownBy(LogCheck::verify).hasMessageContainingAll("logged 2 errors", "an invariant", "a class");
    }

    @Test
    void aTaskThatTheClosingInterruptsIsNotReported() throws InterruptedException {
        List<Throwable> reported = new CopyOnWriteArrayList<>();
        ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
        CountDownLatch started = new CountDownLatch(1);
        try (GuardedTimer closing = new GuardedTimer(executor, reported::add)) {
            closing.runSoon(() -> {
                started.countDown();
                while (!Thread.currentThread().isInterrupted()) {
                    LockSupport.park();
                }
                throw new IllegalStateException("interrupted");
            });
            assertThat(started.await(30, TimeUnit.SECONDS)).isTrue();
        }

        assertThat(executor.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
        assertThat(reported).isEmpty();
    }

    @Test
    void eachLackOfMemoryReachesTheHandlerOfUncaughtExceptions() throws InterruptedException {
        List<Throwable> uncaught = new CopyOnWriteArrayList<>();
        timer.runSoon(() -> Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            uncaught.add(failure);
            throw new OutOfMemoryError("in the handler");
        }));
        Error noMemory = new OutOfMemoryError();
        failWith(noMemory, noMemory);

        assertThat(uncaught).containsExactly(noMemory, noMemory);
    }

    @Test
    void aStoppedTimerRunsNothingAndDelaysNoCaller() throws InterruptedException {
        timer.stop();

        assertThat(timer.runSoon(() -> {})).isFalse();
        assertThat(timer.awaitDueTasks(0)).isTrue();
    }
}
