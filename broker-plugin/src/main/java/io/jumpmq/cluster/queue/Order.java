package io.jumpmq.cluster.queue;

/** The kinds of record from an origin to a leader's node. Each record names a queue. */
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
    /** Asks for a queue's statistics once. Only release 0.2.0 sends it, on a lane that has just opened. */
    FIGURES,
    /** As {@link #CLOSE}, for consumers that their node has cut off. */
    INTERRUPT,
    DELETE,
    /** Binds the lane to the queue's current leader, until {@link #DETACH}. */
    RESUME,
    DETACH,
    CHECKPOINT,
    /** Asks for a queue's statistics now and after each change, until {@link #UNWATCH}. */
    WATCH,
    UNWATCH,
    AWAIT_CAPACITY,
    SET_PREFETCH,
    /** A publish with its origin's number, answered by {@link Report#OUTCOMES}. */
    ENQUEUE
}
