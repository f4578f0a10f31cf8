package io.jumpmq.broker.queue.port;

/** What becomes of a message that was delivered. */
public enum Settlement {
    /** It is done with. */
    ACK,
    /** It is dead-lettered, or dropped. */
    REJECT,
    /** It returns to its place, and is delivered again. */
    REQUEUE,
    /** As {@link #REQUEUE}, without having failed: it does not count towards a delivery limit. */
    RELEASE,
    /** Its consumer has finished with it and may receive another. The queue keeps it until one of the others follows. */
    DEFER;

    /** Whether the message leaves its queue. */
    public boolean isFinal() {
        return this == ACK || this == REJECT;
    }
}
