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
 * Resumption.Claim claims}. A method that grants a claim returns the {@link Delivery#attempt} number with which to
 * settle the delivery. The delivery then counts against the prefetch limit of the given consumer, if there is one. No
 * method sends a message to a consumer.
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
     * Grants a claim to a delivery or bucket hold of this leader that is still outstanding. Its old attempt number
     * becomes invalid. Returns {@code Resumed.REFUSED} if it is no longer outstanding.
     */
    int keep(Delivery delivery, @Nullable QueueConsumer consumer);

    /**
     * Answers a consumer that still works on a message which this leader does not have. An elastic queue gives the message's
     * bucket to no other consumer meanwhile, so that the key stays in order. It returns
     * {@linkplain Resumed#holdsBucketOnly an attempt number}, whose settlement frees the bucket. A queue with a single active
     * consumer does the same, as {@linkplain Resumption.Claim#WHOLE_QUEUE one bucket}. Any other queue returns {@code
     * Resumed.GONE}, and so does every queue for a message that an operator has skipped.
     */
    int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer);

    /**
     * The consumer to which to grant the claims of consumers that have left, so that no other consumer overtakes them. It gets no
     * message. Null unless the queue has a single active consumer.
     */
    @Nullable QueueConsumer departed();

    /** Records which origin on another node has these deliveries; see {@link LeaderPort#assign}. */
    void assign(List<Delivery> deliveries, DeliveryHolder holder);

    /** The unsettled deliveries that the origin with this {@link DeliveryHolder} has; none if it is null. */
    List<Delivery> heldBy(@Nullable DeliveryHolder holder);
}
