package io.jumpmq.watch;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs periodic work on one daemon thread, which starts with the first task. All periodic work outside the event loops
 * uses this class, because the JDK's schedulers cancel a task that throws, and report that nowhere. Thread-safe.
 *
 * <p>A task that throws is logged with its stack, and runs again. An {@link OutOfMemoryError} goes to the handler of
 * uncaught exceptions instead, which ends a server's process.
 */
public final class GuardedTimer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /** Failures of one kind are reported once in this time. */
    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ScheduledExecutorService executor;
    private final Consumer<Throwable> report;

    /** When each kind of failure was last reported, by its class and origin. Belongs to the timer's thread. */
    private final Map<String, Long> reportedNanos = new HashMap<>();

    public GuardedTimer(String threadName) {
        this(threadName, GuardedTimer::log);
    }

    /** @param report receives the failures in place of the log, for a thread that must not wait for the log */
    public GuardedTimer(String threadName, Consumer<Throwable> report) {
        this(Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(threadName)), report);
    }

    /** Creates a timer on an executor whose time a test controls. */
    public GuardedTimer(ScheduledExecutorService executor, Consumer<Throwable> report) {
        this.executor = executor;
        this.report = report;
    }

    /** Runs a task after each period, which counts from the end of the previous run. */
    public void repeat(Runnable task, long periodMillis) {
        repeat(task, periodMillis, periodMillis);
    }

    /** As {@link #repeat(Runnable, long)}, with another delay before the first run. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task does not throw, and it ends with the timer.
    public void repeat(Runnable task, long firstMillis, long periodMillis) {
        executor.scheduleWithFixedDelay(() -> runGuarded(task), firstMillis, periodMillis, TimeUnit.MILLISECONDS);
    }

    /** Runs a task once, after those that are due. Returns false if the timer has stopped. */
    public boolean runSoon(Runnable task) {
        try {
            executor.execute(() -> runGuarded(task));
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Waits until the tasks that are running or due have ended. Returns false after the timeout. */
    public boolean awaitDueTasks(long timeoutMillis) throws InterruptedException {
        CountDownLatch reached = new CountDownLatch(1);
        return !runSoon(reached::countDown) || reached.await(timeoutMillis, TimeUnit.MILLISECONDS);
    }

    /** Repeats no task any more, and lets a running one finish. */
    public void stop() {
        executor.shutdown();
    }

    public boolean isStopped() {
        return executor.isShutdown();
    }

    /** As {@link #stop}, but it interrupts a running task, whose resulting failure is not reported. */
    @Override
    public void close() {
        executor.shutdownNow();
    }

    private static void log(Throwable failure) {
        Thread thread = Thread.currentThread();
        if (failure instanceof OutOfMemoryError) {
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        } else {
            LOG.error(
                    "Internal error: a periodic task of thread {} failed, and will run again. Please report this bug.",
                    thread.getName(),
                    failure);
        }
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            boolean isEndedByClose =
                    executor.isShutdown() && Thread.currentThread().isInterrupted();
            if (!isEndedByClose) {
                failed(e);
            }
        }
    }

    private void failed(Throwable failure) {
        try {
            if (failure instanceof OutOfMemoryError || isNew(failure)) {
                report.accept(failure);
            }
        } catch (OutOfMemoryError again) {
            // There is no memory even for the report. The task must still run again.
            reportedNanos.clear();
        }
    }

    private boolean isNew(Throwable failure) {
        StackTraceElement[] stack = failure.getStackTrace();
        String kind = failure.getClass().getName() + (stack.length == 0 ? "" : " at " + stack[0]);
        long nowNanos = System.nanoTime();
        Long lastNanos = reportedNanos.get(kind);
        if (lastNanos != null && nowNanos - lastNanos < REPEAT_NANOS) {
            return false;
        }
        reportedNanos.put(kind, nowNanos);
        return true;
    }
}
