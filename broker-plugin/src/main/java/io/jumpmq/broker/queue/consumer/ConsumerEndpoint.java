package io.jumpmq.broker.queue.consumer;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.Subscriber;
import org.jspecify.annotations.Nullable;

/**
 * The channel behind a consumer, as its queue sees it. Called on the queue's loop, in the middle of the queue's work:
 * take note and return; whatever is wanted of the queue in answer has to wait until its call has ended.
 */
public interface ConsumerEndpoint {
    /** A message for the consumer. Unless the consumer needs no acknowledgements, the channel now answers for it. */
    void deliver(QueueConsumer consumer, Delivery delivery);

    /** The queue is gone, and the consumer with it. What was delivered may still be acknowledged, to no effect. */
    void cancelled(QueueConsumer consumer);

    /**
     * A message waits which only lacks credit. Said once: not again before {@code MessageQueue.credit} was called.
     */
    void wantsCredit(QueueConsumer consumer);

    /** A drain has ended, and cancelled {@code count} of the consumer's unused credit. */
    void creditReturned(QueueConsumer consumer, int count);

    /** See {@link Subscriber#holder}. */
    default @Nullable DeliveryHolder holder() {
        return null;
    }
}
