package io.jumpmq.broker.queue.stats;

/** Why a queue stays with its active consumer, although its ring has assigned it to another. */
public enum HandOverObstacle {
    /** The active consumer has had deliveries with automatic acknowledgement. */
    AUTOMATIC_ACKNOWLEDGEMENT,

    /** The active consumer has not settled all its deliveries. */
    UNSETTLED_DELIVERIES,

    /** The next consumer has no room for a message, or its channel is stalled. */
    SUCCESSOR_NOT_READY
}
