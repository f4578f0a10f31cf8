package io.jumpmq.watch;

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

    /** A task that keeps failing in the same way is reported once in this time. */
    private static final long REPEAT_MILLIS = 60_000;

    private final ScheduledExecutorService executor;
    private final Consumer<Throwable> report;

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
        executor.scheduleWithFixedDelay(
                new Guarded(task, periodMillis), firstMillis, periodMillis, TimeUnit.MILLISECONDS);
    }

    /** Runs a task once, after those that are due. Returns false if the timer has stopped. */
    public boolean runSoon(Runnable task) {
        try {
            executor.execute(new Guarded(task, 0));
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

    /** As {@link #stop}, but it interrupts a running task. */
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

    private final class Guarded implements Runnable {
        private final Runnable task;
        private final long periodMillis;

        /** The class and the origin of the failure that was reported last. */
        private String reported = "";

        private long sinceReportMillis;

        Guarded(Runnable task, long periodMillis) {
            this.task = task;
            this.periodMillis = periodMillis;
        }

        @Override
        public void run() {
            sinceReportMillis += periodMillis;
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                failed(e);
            }
        }

        private void failed(Throwable failure) {
            try {
                if (failure instanceof OutOfMemoryError || isNew(failure)) {
                    report.accept(failure);
                }
            } catch (OutOfMemoryError again) {
                // There is no memory even for the report. The task must still run again.
                reported = "";
            }
        }

        private boolean isNew(Throwable failure) {
            StackTraceElement[] stack = failure.getStackTrace();
            String kind = failure.getClass().getName() + (stack.length == 0 ? "" : " at " + stack[0]);
            if (kind.equals(reported) && sinceReportMillis < REPEAT_MILLIS) {
                return false;
            }
            reported = kind;
            sinceReportMillis = 0;
            return true;
        }
    }
}
