package io.jumpmq.broker.queue.backlog;

/** Takes the due messages of a delayed exchange's holding queue. */
public interface DelayOutput extends ForwardOutput {
    /** The system clock, in milliseconds since the epoch. Due times use it, because they outlast the process. */
    long wallMillis();
}
