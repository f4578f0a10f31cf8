package io.jumpmq.broker.queue.retry;

/** Who has received a delivery. */
public enum Recipient {
    CONSUMER,
    /**
     * A {@code basic.get}. Tools also use that to inspect messages, so such a requeue without a delay does not list the
     * key as stuck.
     */
    GET,
    /** Another queue's consumer, because this queue retires. */
    RELAY
}
