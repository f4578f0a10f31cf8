package io.jumpmq.cluster.queue;

/**
 * The kinds of record from a leader's node to an origin. Each begins with the id of a queue, consumer or request, or
 * with 0 if it concerns the whole node.
 */
enum Report {
    /** Stands for the codes that are no longer in use. */
    RETIRED,
    /** The text of the node's resource alarm; empty when it ends. */
    CONGESTION,
    SUBSCRIBED,
    DELIVERY,
    WANTS_CREDIT,
    CREDIT_RETURNED,
    CREDIT_REQUIRED,
    CANCELLED,
    /** The response to a request. */
    ANSWER,
    FIGURES,
    /** Whether a consumer is on standby, at an elastic queue or behind a single active consumer. */
    STANDBY,
    /** The common outcome of consecutive publishes to one queue, identified by the origin's sequence numbers. */
    OUTCOMES
}
