package io.jumpmq.broker.queue.port;

import org.jspecify.annotations.Nullable;

/** Receives a consumer's events from its queue, on the loop that {@linkplain QueuePort#subscribe subscribed}. */
public interface Subscriber {
    /** Why a queue has cancelled a consumer. */
    enum Cancellation {
        QUEUE_DELETED,
        /** The consumer can no longer settle its deliveries, and the queue will deliver them again. */
        QUEUE_UNREACHABLE,
        /**
         * The queue's leader has resigned, and ignores further settlements. The consumer's origin must register the
         * consumer and its unsettled deliveries with the next leader.
         */
        QUEUE_MOVED
    }

    /** The result of the subscription. No other call follows unless it was accepted. */
    void subscribed(ConsumeOutcome outcome);

    /** Delivers a message, which must be settled unless the consumer uses automatic acknowledgement. */
    void delivered(Delivery delivery);

    /** A message is ready, but the consumer has no credit. This is called at most once after each grant of credit. */
    void wantsCredit();

    /** An AMQP 1.0 drain request has ended, and has cancelled this much unused credit. */
    void creditReturned(int count);

    /** Reports whether the deliveries after this call need credit. */
    void creditRequired(boolean required);

    /**
     * Tells a consumer of a queue with a single active consumer its role, at first and at each change. From a leader on another
     * node, it may arrive before {@link #subscribed}.
     */
    default void activityChanged(Activity activity) {}

    /** The consumer gets no more deliveries. Earlier ones may still be settled, without effect. */
    void cancelled(Cancellation why);

    /**
     * The token under which the queue records this consumer's deliveries, so that it can requeue them; null if the
     * subscriber requeues them itself. The value is constant, and any thread may read it.
     */
    default @Nullable DeliveryHolder holder() {
        return null;
    }
}
