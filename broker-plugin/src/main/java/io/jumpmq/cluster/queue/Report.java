package io.jumpmq.cluster.queue;

/** The kinds of record from a leader's node to an origin. Each names a queue, consumer, request or publish. */
enum Report {
    /** For an origin before version 4: the bytes that have left its publish window, and a cumulative confirm. */
    HAVE,
    /** The outcome of a publish that the cumulative confirm does not cover. */
    OUTCOME,
    /** The text of the node's resource alarm; empty when it ends. */
    CONGESTION,
    /** Sent only before version 4, and ignored. */
    THROTTLE,
    SUBSCRIBED,
    DELIVERY,
    WANTS_CREDIT,
    CREDIT_RETURNED,
    CREDIT_REQUIRED,
    CANCELLED,
    /** The response to a request. */
    ANSWER,
    FIGURES,
    /** Whether a consumer of an elastic queue stands by. Since version 3. */
    STANDBY,
    /** The common outcome of a run of publishes to one queue, by their origin's numbers. Since version 4. */
    OUTCOMES
}
