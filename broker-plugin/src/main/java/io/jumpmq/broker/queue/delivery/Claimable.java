package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Grants a queue's {@linkplain Resumption.Claim claims}. A grant returns the attempt by which to settle the delivery, and takes the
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

    /** See {@link LeaderPort#assign}. */
    void assign(List<Delivery> deliveries, DeliveryHolder holder);

    /** The unsettled deliveries of a holder; none for null. */
    List<Delivery> heldBy(@Nullable DeliveryHolder holder);
}
