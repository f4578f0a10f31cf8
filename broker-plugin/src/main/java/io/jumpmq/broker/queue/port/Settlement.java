package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.settings.RetrySettings;

/**
 * How a delivery ends. If the message is requeued, the constant gives the reason, from which the queue decides whether
 * to delay it and whether it counts towards the delivery limit.
 */
public enum Settlement {
    /** The message is acknowledged and removed. */
    ACK,
    /** It is dead-lettered, or dropped. */
    REJECT,
    /**
     * The consumer reports that processing has failed. The message returns to its place, and is delivered again. It is
     * also used for the deliveries of a closed channel, unless the queue works out which delivery has crashed the
     * consumer.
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
    /**
     * The consumer requeues the message without saying whether processing has failed, or lets the delivery time out.
     */
    NACK,
    /** The consumer requeues the message, and says that processing has not failed. The redelivery may be delayed. */
    RETURN,
    /** The consumer's channel closed while it held only this delivery, so the message counts as failed. */
    ABANDON,
    /**
     * The consumer's channel closed while it held several deliveries, any of which may have crashed the consumer's
     * process.
     */
    SUSPECT,
    /** As {@link #SUSPECT}, for the delivery that is most likely to have crashed the consumer. */
    PRIME_SUSPECT;

    /**
     * Whether a message that is requeued in this way counts as failed. For {@link #SUSPECT} and {@link #PRIME_SUSPECT},
     * a queue may first deliver the message alone, to find out whether it caused the crash.
     */
    public boolean isFailure(RetrySettings retry) {
        return this == NACK ? retry.countsNacks() : this == REQUEUE || isDeathOfWorker();
    }

    public boolean isDeathOfWorker() {
        return this == ABANDON || this == SUSPECT || this == PRIME_SUSPECT;
    }

    /** Whether the message leaves its queue. */
    public boolean isFinal() {
        return this == ACK || this == REJECT;
    }
}
