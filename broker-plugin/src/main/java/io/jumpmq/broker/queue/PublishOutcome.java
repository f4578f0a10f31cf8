package io.jumpmq.broker.queue;

/** What became of a message that was published, the best first. */
public enum PublishOutcome {
    /** It is stored if it has to be. */
    ACCEPTED,
    /** A queue was deleted after the message was routed to it, and does not have the message. */
    DELETED,
    /** A queue is full and refuses new messages. */
    REFUSED,
    /** A queue cannot be reached, and does not have the message. */
    UNREACHABLE,

    /** A router sent it by a ring that has changed since; the queue does not have it. Only the router's forwarder sees this. */
    STALE,
    /** The link to a queue was lost before it answered: nobody can tell whether it has the message. */
    UNKNOWN
}
