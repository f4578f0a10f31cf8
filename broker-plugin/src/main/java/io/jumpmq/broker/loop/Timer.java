package io.jumpmq.broker.loop;

/**
 * A scheduled action. The object that scheduled it must cancel it when it stops, because a pending action keeps
 * everything that it refers to from being garbage collected.
 */
@FunctionalInterface
public interface Timer {
    /** The value of a field while no action is scheduled. */
    Timer NONE = () -> {};

    /** Prevents the action from running and releases it. Does nothing if it has run. Call it on the timer's loop. */
    void cancel();
}
