package io.jumpmq.broker.loop;

import java.util.concurrent.TimeUnit;

/**
 * The thread, clock and timer on which a loop runs. The transport provides the real one, and tests step through a
 * simulated one.
 */
public interface LoopThread {
    /** Runs {@code task} on the thread, after the tasks that were submitted before. Any thread may call this. */
    void execute(Runnable task);

    /**
     * Runs {@code task} when the thread has no more input, or has polled its sockets a few times. Must be called on
     * this thread.
     */
    default void atRoundEnd(Runnable task) {
        execute(task);
    }

    /**
     * Has the thread run {@code task} in about {@code delayMillis}. To be called on the thread itself.
     *
     * @return removes the task from the thread's timers; a task that is already due may still run
     */
    Timer schedule(Runnable task, long delayMillis);

    /** Milliseconds since 1970 by a clock that does not jump, for deadlines. */
    long nowMillis();

    /**
     * Milliseconds since 1970 by the system clock, which may jump. For times that are shown, stored or come from
     * outside, such as due times and token expiry.
     */
    default long wallMillis() {
        return nowMillis();
    }

    /** A monotonic time in nanoseconds, for measuring durations. */
    default long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMillis());
    }

    /** The thread's CPU time in nanoseconds; -1 if it is unknown. Any thread may call this. */
    default long busyNanos() {
        return -1;
    }

    /**
     * Reports that a receiver or a task has thrown, and may have left state half changed. The broker must stop now, and
     * the loop continues so that it can stop in an orderly way.
     */
    void failed(Throwable failure);

    /**
     * Reports a bug that the broker can survive, because it left no state half changed. The caller sends an error to
     * the affected client, if there is one.
     */
    default void survived(Throwable defect) {
        failed(defect);
    }
}
