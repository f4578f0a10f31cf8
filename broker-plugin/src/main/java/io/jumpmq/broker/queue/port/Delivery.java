package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stored.LogListener;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a message, as an immutable value. Its queue identifies it by position and attempt number, and so
 * ignores a late settlement of a delivery that it has already requeued.
 *
 * @param position the message's sequence number in its queue
 * @param attempt differs for each delivery that needs a settlement; 0 if it needs none
 * @param acquiredCount how often the message was delivered and requeued before, as far as its queue remembers; or
 *     {@link #POSSIBLY_ACQUIRED}
 * @param deliveryCount how many of those deliveries failed
 * @param bucket its bucket in an elastic queue; otherwise {@link #NO_BUCKET}
 */
public record Delivery(Message message, long position, int attempt, int acquiredCount, int deliveryCount, int bucket) {
    /**
     * The {@code acquiredCount} of a message that may have been delivered before a crash or a failover. It is marked as
     * redelivered, but no delivery is counted.
     */
    public static final int POSSIBLY_ACQUIRED = -1;

    public static final int NO_BUCKET = LogListener.Stored.NO_BUCKET;

    /** A delivery without a bucket. */
    public Delivery(Message message, long position, int attempt, int acquiredCount, int deliveryCount) {
        this(message, position, attempt, acquiredCount, deliveryCount, NO_BUCKET);
    }

    /**
     * The value of its {@code x-delivery-count} header: how often the message was requeued. With delayed retry only
     * failed deliveries count, as in RabbitMQ 4.3, and the result is null if the message was requeued but has never
     * failed.
     */
    public @Nullable Long reportedCount(RetrySettings retry) {
        if (!retry.isEnabled()) {
            return (long) returns();
        }
        return deliveryCount == 0 && acquiredCount > 0 ? null : Long.valueOf(deliveryCount);
    }

    /** How many times the message is known to have been requeued. */
    public int returns() {
        return Math.max(acquiredCount, deliveryCount);
    }

    /**
     * A copy without the body, which a channel keeps until the delivery is settled. So the channel does not keep the
     * body in memory after the queue has dropped it.
     */
    public Delivery withoutBody() {
        return message.hasReleasableBody() ? with(message.withoutBody()) : this;
    }

    /** A copy of this delivery with a modified message. */
    public Delivery with(Message form) {
        return new Delivery(form, position, attempt, acquiredCount, deliveryCount, bucket);
    }

    /** Whether it was delivered before, or may have been delivered before a crash or a failover. */
    public boolean redelivered() {
        return acquiredCount != 0;
    }
}
