package io.jumpmq.cluster.queue;

/**
 * What a home tells another node, each with the number of what it is about: a consumer, a question, a publish.
 */
enum Report {
    /** So many bytes are taken over, and publishes up to a number are safe: the queues have them, on the disk if they have to be. */
    HAVE,
    /** One beyond those is safe, or one is refused. */
    OUTCOME,
    /** Why publishers have to wait until told otherwise; empty: they need not. */
    CONGESTION,
    /** Whether publishers to a queue should pause for its consumers. */
    THROTTLE,
    SUBSCRIBED,
    DELIVERY,
    WANTS_CREDIT,
    CREDIT_RETURNED,
    CREDIT_REQUIRED,
    CANCELLED,
    /** A question is answered. */
    ANSWER,
    FIGURES,
    /** Whether a consumer of an elastic queue stands by. Since version 3. */
    STANDBY
}
