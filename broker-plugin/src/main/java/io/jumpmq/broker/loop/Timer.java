package io.jumpmq.broker.loop;

/** A scheduled action. Its owner cancels it when it ends, because a pending action keeps all that it refers to in the heap. */
@FunctionalInterface
public interface Timer {
    /** The value of a field while no action is scheduled. */
    Timer NONE = () -> {};

    /** Prevents the action from running and releases it. Does nothing if it has run. Call it on the timer's loop. */
    void cancel();
}
