package io.jumpmq.broker.queue.port;

/** The result of a request to consume. */
public enum ConsumeOutcome {
    ACCEPTED,
    /**
     * Another consumer is exclusive. Or this one asks for exclusive use, and the queue has other consumers or is a
     * single active consumer queue.
     */
    EXCLUSIVE_USE,
    /** The queue was deleted before the request arrived. */
    QUEUE_DELETED,
    /** The queue cannot be reached. */
    QUEUE_UNREACHABLE
}
