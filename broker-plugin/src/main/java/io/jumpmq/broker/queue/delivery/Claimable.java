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
 * Lets consumers keep their unsettled deliveries across a failover or a reconnection, by granting their {@linkplain
 * Resumption.Claim claims}. Granting returns the {@link Delivery#attempt} number with which to settle the delivery. The
 * delivery counts against the prefetch limit of the given consumer, if there is one. No method delivers a message.
 */
public interface Claimable {
    /**
     * Turns a ready message into an outstanding delivery, because an earlier leader has delivered it. Returns {@code
     * Resumed.REFUSED} if it is not ready.
     *
     * @param stored the message, as read from the log
     */
    int claim(LogListener.Stored stored, @Nullable QueueConsumer consumer);

    /**
     * Grants a claim to a delivery of this leader that is still outstanding. Its old attempt number becomes invalid.
     */
    int keep(Delivery delivery, @Nullable QueueConsumer consumer);

    /**
     * Handles a claim to a message that the queue lacks. Returns {@code Resumed.GONE}, or an attempt number that
     * {@linkplain Resumed#holdsBucketOnly only holds the message's bucket}.
     */
    int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer);

    /** See {@link LeaderPort#assign}. */
    void assign(List<Delivery> deliveries, DeliveryHolder holder);

    /** The unsettled deliveries that are recorded for a remote origin; none for null. */
    List<Delivery> heldBy(@Nullable DeliveryHolder holder);
}
