package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;

/**
 * How a delivery ends. If the message is requeued, the constant gives the reason, from which the queue decides whether
 * to delay it and whether it counts towards the delivery limit.
 */
public enum Settlement {
    /** The message is acknowledged and removed. */
    ACK,
    /** It is dead-lettered or dropped, unless its queue {@linkplain QueueSettings#retriesRejects retries rejects}. */
    REJECT,
    /**
     * The consumer reports that processing has failed. The message returns to its place, and is delivered again.
     */
    REQUEUE,
    /**
     * The message is requeued for a reason that is not its fault, such as an operator's inspection, a shutdown or a
     * failover. It is marked as redelivered, but is not delayed, and none of its counts rises.
     */
    RELEASE,
    /**
     * The delivery no longer counts against the consumer's prefetch limit, but stays unsettled until another settlement
     * follows.
     */
    DEFER,
    /** The consumer requeues the message without saying whether processing has failed. */
    NACK,
    /** The consumer requeues the message, and says that processing has not failed. The redelivery may be delayed. */
    RETURN,
    /**
     * The consumer has gone away, by a crash or in order, or hands the message back because it is stopping. A queue
     * that {@linkplain QueueSettings#isolatesFailures isolates failures} counts a failure only if it finds that this
     * message was the cause.
     */
    DEPARTURE,
    /** The delivery has exceeded the consumer timeout. It counts as a {@link #NACK} does. */
    TIMEOUT,
    /** A {@link #DEPARTURE} of a client that also had another queue's messages, each for the first time. */
    BUSY_DEPARTURE,
    /**
     * A {@link #DEPARTURE} of a client that also had another queue's redelivered message. That one is as likely to be
     * the cause, so this is never a failure.
     */
    SHARED_DEPARTURE;

    public boolean isDeparture() {
        return this == DEPARTURE || this == BUSY_DEPARTURE || this == SHARED_DEPARTURE;
    }

    /** Whether a message that is requeued in this way counts as failed, unless its queue finds it blameless. */
    public boolean isFailure(RetrySettings retry) {
        return (this == NACK || this == TIMEOUT) ? retry.countsNacks() : (this == REQUEUE || isDeparture());
    }

    /** Whether the client asks for the message to leave its queue. */
    public boolean isFinal() {
        return this == ACK || this == REJECT;
    }

    /** Whether the message leaves a queue with these settings. */
    public boolean removesFrom(QueueSettings settings) {
        return this == ACK || (this == REJECT && !settings.retriesRejects());
    }
}
