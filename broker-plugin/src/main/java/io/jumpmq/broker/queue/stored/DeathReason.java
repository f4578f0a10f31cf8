package io.jumpmq.broker.queue.stored;

import io.jumpmq.metrics.DropReason;

/** Why a message left its queue without having been acknowledged. */
public enum DeathReason {
    /** A consumer refused it and did not want it requeued, or an operator skipped it. */
    REJECTED("rejected", DropReason.REJECTED),
    /** Its time to live was over. */
    EXPIRED("expired", DropReason.EXPIRED),
    /** The queue was full. */
    MAXLEN("maxlen", DropReason.MAXLEN),
    /** More of its deliveries failed than the queue's delivery limit allows. */
    DELIVERY_LIMIT("delivery_limit", DropReason.DELIVERY_LIMIT);

    private final String text;
    private final DropReason dropReason;

    DeathReason(String text, DropReason dropReason) {
        this.text = text;
        this.dropReason = dropReason;
    }

    /** The reason under which the message is counted as dropped if it is not dead-lettered. */
    public DropReason dropReason() {
        return dropReason;
    }

    /** The reason as the {@code x-death} header spells it. */
    public String text() {
        return text;
    }
}
