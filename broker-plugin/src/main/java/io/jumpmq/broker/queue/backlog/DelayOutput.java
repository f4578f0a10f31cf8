package io.jumpmq.broker.queue.backlog;

/**
 * Receives the messages that become due in a holding queue, the internal queue in which a delayed exchange keeps them.
 */
public interface DelayOutput extends ForwardOutput {
    /** The system clock, in milliseconds since the epoch. Due times use it, because they outlast the process. */
    long wallMillis();
}
