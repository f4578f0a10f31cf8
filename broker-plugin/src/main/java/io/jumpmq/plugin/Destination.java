package io.jumpmq.plugin;

/**
 * The target of a binding: a queue or another exchange. Compare destinations with {@code equals}, not by name: a queue
 * that is deleted and declared again is a different destination.
 */
public interface Destination {
    String name();

    /** True for a queue, false for an exchange. */
    boolean isQueue();
}
