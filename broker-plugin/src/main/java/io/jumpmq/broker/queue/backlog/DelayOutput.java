package io.jumpmq.broker.queue.backlog;

/**
 * Receives the messages that become due in a holding queue, the internal queue in which a delayed exchange keeps them.
 */
public interface DelayOutput extends ForwardOutput {
    /** Reads the steady clock. The time of the loop's turn may precede a publish, which would make its message early. */
    long clockMillis();
}
