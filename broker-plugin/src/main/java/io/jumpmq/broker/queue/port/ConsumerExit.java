package io.jumpmq.broker.queue.port;

/**
 * Why consumers stop consuming from a queue. It decides whether an auto-delete queue is deleted after its last one, and
 * whether their unsettled deliveries may count as failed.
 */
public enum ConsumerExit {
    /** The client cancelled, closed its channel, or lost its connection. */
    LEFT,
    /**
     * The broker disconnected the client: a link between nodes broke, or a node is shutting down or entering
     * maintenance mode. The broker's own consumers, such as a shovel's, also leave with this reason.
     */
    INTERRUPTED
}
