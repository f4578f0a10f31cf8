package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stored.LogListener;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a message, as an immutable value. Its queue knows it by position and attempt, so that an answer to an
 * attempt that was taken back means nothing to it.
 *
 * @param position its place among all messages of its queue, in the order of publishing
 * @param attempt another one each time that the queue hands a message out and waits for an answer; 0: it does not wait
 * @param acquiredCount how often it was delivered before and came back, as far as its queue remembers; or {@link
 *     #POSSIBLY_ACQUIRED}
 * @param deliveryCount how often of these that was a failure
 * @param bucket its bucket in an elastic queue; else {@link #NO_BUCKET}
 */
public record Delivery(Message message, long position, int attempt, int acquiredCount, int deliveryCount, int bucket) {
    /** It may have been delivered before a crash or a failover. That marks it as redelivered, and counts nothing. */
    public static final int POSSIBLY_ACQUIRED = -1;

    public static final int NO_BUCKET = LogListener.Stored.NO_BUCKET;

    /** A delivery without a bucket. */
    public Delivery(Message message, long position, int attempt, int acquiredCount, int deliveryCount) {
        this(message, position, attempt, acquiredCount, deliveryCount, NO_BUCKET);
    }

    /**
     * Its {@code x-delivery-count}. With delayed retry only failures count, and a message that has come back without any
     * has no count, as in RabbitMQ 4.3.
     */
    public @Nullable Long reportedCount(RetrySettings retry) {
        if (!retry.isEnabled()) {
            return (long) returns();
        }
        return deliveryCount == 0 && acquiredCount > 0 ? null : Long.valueOf(deliveryCount);
    }

    /** How often it is known to have come back. */
    public int returns() {
        return Math.max(acquiredCount, deliveryCount);
    }

    /** What is kept of it until it is settled. Only its queue decides how long the body stays in memory. */
    public Delivery withoutBody() {
        return message.hasReleasableBody() ? with(message.withoutBody()) : this;
    }

    /** The same attempt, with another form of its message. */
    public Delivery with(Message form) {
        return new Delivery(form, position, attempt, acquiredCount, deliveryCount, bucket);
    }

    /** Whether it was delivered before and came back. */
    public boolean redelivered() {
        return acquiredCount != 0;
    }
}
