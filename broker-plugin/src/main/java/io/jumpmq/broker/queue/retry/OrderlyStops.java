package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keeps the messages that a consumer hands back when it stops off the list of stuck keys. A client may requeue its prefetched
 * messages before its cancel, get them again, and requeue them once more. A queue that does not isolate failures counts each of
 * those requeues, as RabbitMQ does, but they are no evidence that a message keeps failing.
 *
 * <p>A consumer that stops because a message fails sends the same frames. Its acknowledgements tell the two apart: a healthy
 * consumer has finished earlier deliveries, and hands back only those that came after all of them. A failed message returns
 * to the head of the queue, so its next consumer acknowledges nothing, or only later deliveries.
 */
final class OrderlyStops {
    /** A requeue belongs to a stop if the cancel follows within this time. */
    private static final long STOP_MILLIS = 1_000;

    /** One stop returns a message at most this often: before the cancel, and after it. */
    private static final int RETURNS_PER_STOP = 2;

    private record Listing(long id, long position, QueueConsumer consumer, long millis) {}

    private final KeyTable keys;

    /** The listings that their consumer's cancel would withdraw, the oldest first. */
    private final Deque<Listing> recent = new ArrayDeque<>(0);

    OrderlyStops(KeyTable keys) {
        this.keys = keys;
    }

    /** Whether a consumer that has cancelled only hands this message back. Call it before the return is counted. */
    static boolean isHandedBack(QueueEntry entry, Requeue requeue) {
        QueueConsumer consumer = requeue.consumer();
        return consumer != null && consumer.isCancelled() && isByClient(requeue) && mayBeHealthy(entry, requeue);
    }

    private static boolean mayBeHealthy(QueueEntry entry, Requeue requeue) {
        return requeue.followsFinishedWork() || entry.acquiredCount() - entry.unreachedCount() < RETURNS_PER_STOP;
    }

    /**
     * Whether a redelivered message was only waiting in the buffer of a client that has left. If it had ended its previous
     * consumer, it would have come first, and this client would have reached it. That may also happen once by chance, when
     * a worker exits just as it has taken over the queue.
     */
    static boolean isLeftInBuffer(QueueEntry entry, Requeue requeue, long nowMillis) {
        return isUnreached(requeue, nowMillis)
                || (requeue.consumer() != null && requeue.how().isDeparture() && mayBeHealthy(entry, requeue));
    }

    /** Whether a client has left before it reached this delivery. Such a return is no evidence against the message, now or later. */
    static boolean isUnreached(Requeue requeue, long nowMillis) {
        QueueConsumer consumer = requeue.consumer();
        return consumer != null
                && requeue.how().isDeparture()
                && consumer.channel().hasReachedNone(nowMillis);
    }

    private static boolean isByClient(Requeue requeue) {
        return !requeue.how().isDeparture() && requeue.how() != Settlement.TIMEOUT;
    }

    /** Notes that a requeue has made a key stuck, although the key does not wait. */
    void listed(KeyState state, Requeue requeue, long nowMillis) {
        QueueConsumer consumer = requeue.consumer();
        if (consumer != null && isByClient(requeue) && requeue.followsFinishedWork()) {
            forgetOld(nowMillis);
            recent.add(new Listing(state.id, state.position, consumer, nowMillis));
        }
    }

    /** Withdraws the listings that this consumer has just caused. */
    void cancelled(QueueConsumer consumer, long nowMillis) {
        consumer.noteCancelled();
        forgetOld(nowMillis);
        for (Listing listing : recent) {
            KeyState state = listing.consumer == consumer ? keys.find(listing.id) : null;
            if (state != null && state.position == listing.position && !state.isParked()) {
                keys.forgetMessage(state);
            }
        }
    }

    void forgetOld(long nowMillis) {
        while (!recent.isEmpty() && nowMillis - recent.element().millis > STOP_MILLIS) {
            recent.remove();
        }
    }
}
