package io.jumpmq.broker.queue.backlog;

/** Why a queue counts as unused. */
public enum UnusedReason {
    /** It is an auto-delete queue, and its last consumer has gone. */
    LAST_CONSUMER_GONE,
    /** It had no consumer, get or redeclaration for the time of {@code x-expires}. */
    EXPIRED
}
