package io.jumpmq.broker.queue.consumer;

import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.Subscriber;
import org.jspecify.annotations.Nullable;

/**
 * The channel of a consumer, as its queue sees it. The methods are called on the queue's loop in the middle of the
 * queue's work, so they must not call back into the queue.
 */
public interface ConsumerEndpoint {
    /** Delivers a message. Unless the consumer uses automatic acknowledgement, the channel must settle it. */
    void deliver(QueueConsumer consumer, Delivery delivery);

    /** The queue was deleted, which cancels the consumer. Its deliveries may still be acknowledged, without effect. */
    void cancelled(QueueConsumer consumer);

    /**
     * A message is ready, but the consumer has no credit. This is not called again before {@code MessageQueue.credit}.
     */
    void wantsCredit(QueueConsumer consumer);

    /** An AMQP 1.0 drain request has ended, and has cancelled {@code count} of the consumer's unused credit. */
    void creditReturned(QueueConsumer consumer, int count);

    /** See {@link Subscriber#activityChanged}. */
    default void activityChanged(QueueConsumer consumer, Activity activity) {}

    /** See {@link Subscriber#holder}. */
    default @Nullable DeliveryHolder holder() {
        return null;
    }
}
