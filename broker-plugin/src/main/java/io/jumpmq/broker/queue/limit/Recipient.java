package io.jumpmq.broker.queue.limit;

/** Who has received a delivery. */
public enum Recipient {
    CONSUMER,
    /**
     * A {@code basic.get}. Tools also use that to inspect messages, so such a requeue without a delay does not list the
     * key as stuck.
     */
    GET,

    /** An operator, who moves messages to another queue by gets. */
    MOVE,
    /** Another queue's consumer, because this queue retires. */
    RELAY
}
