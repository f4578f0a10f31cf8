package io.jumpmq.cluster.queue;

/** The kinds of record from an origin to a leader's node. Each record names a queue. */
enum Order {
    /** A publish without a resumption, which the lane numbers: see {@link OldLeaderAdapter}. */
    PUBLISH,
    /** A message of a moving queue. Only nodes of earlier versions send it. */
    TAKE,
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
    FIGURES,
    /** As {@link #CLOSE}, for consumers that their node has cut off. Since {@linkplain Numbers#PROTOCOL version} 2. */
    INTERRUPT,
    /** Since version 2. */
    DELETE,
    /** Binds the lane to the queue's current leader, until {@link #DETACH}. This and the following: since version 3. */
    RESUME,
    DETACH,
    /** As {@link #ENQUEUE}, but answered by the lane's numbers. */
    NUMBERED_PUBLISH,
    CHECKPOINT,
    /** As {@link #FIGURES}, now and after each change, until {@link #UNWATCH}. */
    WATCH,
    UNWATCH,
    AWAIT_CAPACITY,
    /** Since version 4. */
    SET_PREFETCH,
    /** A publish with its origin's number, answered by {@link Report#OUTCOMES}. Since version 4. */
    ENQUEUE
}
