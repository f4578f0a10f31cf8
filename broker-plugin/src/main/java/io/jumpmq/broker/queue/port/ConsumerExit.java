package io.jumpmq.broker.queue.port;

/** Why consumers stop consuming from a queue. It decides whether an auto-delete queue is deleted after its last one. */
public enum ConsumerExit {
    /** The client cancelled, closed its channel, or lost its connection. */
    LEFT,
    /**
     * The broker disconnected the client: a link between nodes broke, or a node is shutting down or entering
     * maintenance mode.
     */
    INTERRUPTED
}
