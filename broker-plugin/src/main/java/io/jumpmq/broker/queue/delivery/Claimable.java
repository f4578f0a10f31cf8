package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.stored.LogListener;
import org.jspecify.annotations.Nullable;

/**
 * Grants a queue's {@linkplain Resumption.Claim claims}. Each method returns the attempt by which to settle the delivery, and takes the
 * consumer whose prefetch limit it counts against, if there is one. None delivers anything.
 */
public interface Claimable {
    /**
     * Turns a ready message into an outstanding delivery, because an earlier leader has delivered it. Returns {@code Resumed.REFUSED} if
     * it is not ready.
     *
     * @param stored the message, as read from the log
     */
    int claim(LogListener.Stored stored, @Nullable QueueConsumer consumer);

    /** The same for a delivery of this queue that is still outstanding. Its old attempt becomes invalid. */
    int keep(Delivery delivery, @Nullable QueueConsumer consumer);

    /** For a message that the queue lacks: {@code Resumed.GONE}, or an attempt that {@linkplain Resumed#holdsBucketOnly holds its bucket}. */
    int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer);
}
