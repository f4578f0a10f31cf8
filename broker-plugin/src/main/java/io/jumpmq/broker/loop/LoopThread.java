package io.jumpmq.broker.loop;

import java.util.concurrent.TimeUnit;

/** What a loop runs on: one thread, its clock and its timer. The rim provides it; tests step through a simulated one. */
public interface LoopThread {
    /** Has the thread run {@code task} after what it was given before. Any thread may call this. */
    void execute(Runnable task);

    /** Runs {@code task} when the thread has no more input, or after a few polls. On the thread itself. */
    default void atRoundEnd(Runnable task) {
        execute(task);
    }

    /**
     * Has the thread run {@code task} in about {@code delayMillis}. To be called on the thread itself.
     *
     * @return removes the task from the thread's timers; a task that is already due may still run
     */
    Timer schedule(Runnable task, long delayMillis);

    /** Milliseconds since 1970, by a clock that does not jump: for what is due after a while. */
    long nowMillis();

    /** Milliseconds since 1970 as the machine's clock has them, which may be set: for what people read. */
    default long wallMillis() {
        return nowMillis();
    }

    /** Nanoseconds since any fixed moment, for how long something takes. */
    default long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMillis());
    }

    /** How long it has worked, in nanoseconds of a processor; -1: it cannot tell. Any thread may call this. */
    default long busyNanos() {
        return -1;
    }

    /**
     * Told of what a receiver or a task threw: a defect, and nobody knows what it left half done. The loop goes on, so that
     * the broker can be stopped in order, which is what has to happen now.
     */
    void failed(Throwable failure);

    /** Told of a defect that left nothing half done: whoever it hit was given an error. */
    default void survived(Throwable defect) {
        failed(defect);
    }
}
