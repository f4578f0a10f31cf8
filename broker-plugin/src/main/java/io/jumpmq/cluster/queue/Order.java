package io.jumpmq.cluster.queue;

/**
 * The types of request that an origin sends to a leader's node. Each request carries the id of a queue, or 0 if it does
 * not concern one particular queue.
 */
enum Order {
    /** Stands for the codes that are no longer in use. */
    RETIRED,
    SUBSCRIBE,
    CREDIT,
    REQUIRE_CREDIT,
    WRITTEN,
    UNSUBSCRIBE,
    ANNOTATE,
    SETTLE,
    CLOSE,
    GET,
    PURGE,
    TOUCH,
    STAT,
    REPLY,
    /** Asks whether a direct reply address has a consumer. */
    IS_AWAITED,
    /**
     * Like {@link #CLOSE}, for consumers that the broker has disconnected, as when a link breaks or a node shuts down.
     */
    INTERRUPT,
    DELETE,
    /**
     * Carries a resumption. The lane's later requests for the queue go to the leader that received it, until {@link
     * #DETACH}.
     */
    RESUME,
    DETACH,
    CHECKPOINT,
    /** Asks for a queue's statistics now and after each change, until {@link #UNWATCH}. */
    WATCH,
    UNWATCH,
    AWAIT_CAPACITY,
    SET_PREFETCH,
    /** A publish with its sequence number at the origin, answered by {@link Report#OUTCOMES}. */
    ENQUEUE,
    /** Carries a retiring queue's delivery for a consumer, and is answered with its settlement. */
    RELAY,
    /** Carries a worker's request for a delivery, and is answered with its outcome. */
    REQUEST,
    /** Carries a worker's request to the node that its receipt names, and is answered with its result. */
    RECEIPT,
    /** Like {@link #RESUME}, preceded by the loops for which the leader must wait. Without them, it waits for all. */
    RESUME_WITH_LOOPS,
    /** Like {@link #DELETE}, at the request of an AMQP client. */
    DELETE_FOR_CLIENT
}
