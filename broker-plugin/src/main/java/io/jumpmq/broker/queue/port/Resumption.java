package io.jumpmq.broker.queue.port;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an origin registers with a leader: its consumers, the deliveries that they hold, and where its unanswered
 * publishes may be in the log.
 *
 * @param loops the indexes of the loops of the origin's node that may hold deliveries of an earlier leader, or
 *     consumers. They all resume too, and a new leader waits for them. It must not be changed
 * @param resendFrom a lower bound for the positions of the publishes that will be resent; {@link #NO_RESENDS} if there
 *     are none
 * @param consumers the consumers to subscribe. Each starts with a full output window and without credit; the origin
 *     sends credit after the answer
 * @param claims the unsettled deliveries that the origin asks to keep, in no particular order
 * @param replaced the consumers and deliveries that this origin left at this same leader when its lane broke
 */
public record Resumption(
        Origin origin, BitSet loops, long resendFrom, List<Consumer> consumers, List<Claim> claims, Replaced replaced) {
    public static final long NO_RESENDS = Long.MAX_VALUE;

    /**
     * A consumer that was subscribed before, and is now registered again. Among such consumers of one priority, the one
     * with the highest {@code servedEpoch} becomes the single active consumer; the others wait in the order of {@code
     * subscribedMillis}.
     *
     * @param subscriber receives the consumer's events after the resumption is answered. {@link Subscriber#subscribed}
     *     is not called again
     * @param servedEpoch the leader epoch of its last delivery; -1 if it had none
     * @param subscribedMillis when it first subscribed, by its node's wall clock
     * @param replaces the number of the suspended consumer in {@link Replaced#consumers} that it replaces, or 0. It
     *     stays active if that consumer was active
     */
    public record Consumer(
            Subscription terms, Subscriber subscriber, long servedEpoch, long subscribedMillis, long replaces) {}

    /**
     * A request to keep a delivery that is not settled, or whose acknowledgement or rejection is not known to be safe.
     * The origin repeats such a settlement after the answer, with the new attempt number.
     *
     * @param epoch the {@link Resumed#epoch} of the leader that delivered the message or last granted the claim
     * @param consumer the index of the consumer whose prefetch it counts against, or {@link #NO_CONSUMER}
     * @param bucket the {@link Delivery#bucket} while the client has not settled it, or {@link #WHOLE_QUEUE}; else {@link
     *     Delivery#NO_BUCKET}
     */
    public record Claim(long epoch, long position, int consumer, int bucket) {
        /**
         * The {@code consumer} of a message that was fetched, deferred, acknowledged or rejected, or whose consumer has
         * left.
         */
        public static final int NO_CONSUMER = -1;

        /**
         * The {@code bucket} of a plain queue's delivery to a consumer, if it is unsettled or is about to be requeued. That consumer
         * may have left. Only a queue with a single active consumer reads it, and lets no other consumer overtake the delivery.
         */
        public static final int WHOLE_QUEUE = 0;

        /** A claim without a bucket. */
        public Claim(long epoch, long position, int consumer) {
            this(epoch, position, consumer, Delivery.NO_BUCKET);
        }
    }

    /**
     * What an origin left at this leader when its lane broke: the ids of its {@linkplain LeaderPort#suspend suspended}
     * consumers, and its unsettled deliveries. Removing these consumers does not trigger auto-delete. Deliveries that
     * are claimed stay unsettled, and the others are requeued.
     *
     * @param deliveries unsettled deliveries in addition to those that the queue itself has recorded for the origin's
     *     {@link DeliveryHolder}
     */
    public record Replaced(
            List<Long> consumers,
            List<Delivery> deliveries,
            @Nullable DeliveryHolder holder) {
        public static final Replaced NOTHING = new Replaced(List.of(), List.of(), null);
    }
}
