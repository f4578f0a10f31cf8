package io.jumpmq.broker.queue.port;

/** What becomes of a message that was delivered. */
public enum Settlement {
    /** It is done with. */
    ACK,
    /** It is dead-lettered, or dropped. */
    REJECT,
    /** It has failed. It returns to its place, and is delivered again. */
    REQUEUE,
    /** The broker takes it back: as {@link #REQUEUE}, but it is never delayed and counts towards no limit. */
    RELEASE,
    /** Its consumer has finished with it and may receive another. The queue keeps it until one of the others follows. */
    DEFER,
    /** As {@link #RETURN} in a queue with delayed retry, and as {@link #REQUEUE} in any other. */
    NACK,
    /** Its consumer gives it back without a failure: as {@link #RELEASE}, but it may be delayed. */
    RETURN;

    /** What it means to a queue without delayed retry, and to a node that has none. */
    public Settlement withoutRetry() {
        return this == NACK ? REQUEUE : this == RETURN ? RELEASE : this;
    }

    /** Whether the message leaves its queue. */
    public boolean isFinal() {
        return this == ACK || this == REJECT;
    }
}
