package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.SuccessorWait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The consumers whose unsettled deliveries no other consumer of a plain queue may overtake. While one of them holds a delivery,
 * the others get no message. The wait has no limit of its own, because the consumer timeout ends each delivery.
 *
 * <p>With a single active consumer, these are all consumers that have left, or have claimed deliveries of an earlier leader.
 * Otherwise they are only those whose channel has closed, and so is about to requeue their deliveries. An elastic queue applies
 * the same rule to each bucket instead.
 */
final class Predecessors {
    /** A claim to a message that this leader lacks. It takes a prefetch slot of its consumer, like any delivery. */
    private record Missing(long position, QueueConsumer consumer) {}

    private final List<QueueConsumer> holders = new ArrayList<>(0);
    private final Map<Integer, Missing> missing = new HashMap<>(0);
    private int lastAttempt = Resumed.GONE;
    private @Nullable QueueConsumer departed;
    private volatile @Nullable SuccessorWait successorWait;

    /** Makes all other consumers wait until this one has settled its deliveries. */
    void add(QueueConsumer consumer) {
        if (consumer.unacknowledged() > 0 && !holders.contains(consumer)) {
            holders.add(consumer);
        }
    }

    /** Whether another consumer than this one holds deliveries. */
    boolean holdBack(@Nullable QueueConsumer next) {
        if (holders.isEmpty()) {
            return false;
        }
        holders.removeIf(holder -> holder.unacknowledged() == 0);
        return holders.size() > (holders.contains(next) ? 1 : 0);
    }

    void clear() {
        holders.clear();
        successorWait = null;
    }

    /** Starts to time the active consumer's wait, unless a worker has asked for more time. To be called every few seconds. */
    void review(@Nullable QueueConsumer active, UnackedMessages unacked, long nowMillis) {
        if (active == null || !holdBack(active) || !unacked.extendedConsumers().isEmpty()) {
            successorWait = null;
        } else if (successorWait == null) {
            successorWait = unacked.entries()
                    .filter(entry -> entry.consumer() != active && holders.contains(entry.consumer()))
                    .findAny()
                    .map(entry -> new SuccessorWait(heldBesides(active), entry.position(), nowMillis))
                    .orElse(null);
        }
    }

    /** Stops timing the wait if one of its deliveries has been settled. */
    void noteSettlements(@Nullable QueueConsumer active) {
        SuccessorWait timed = successorWait;
        if (timed != null && (active == null || timed.deliveries() != heldBesides(active))) {
            successorWait = null;
        }
    }

    private int heldBesides(QueueConsumer active) {
        return holders.stream()
                .filter(holder -> holder != active)
                .mapToInt(QueueConsumer::unacknowledged)
                .sum();
    }

    /** Any thread may call it. */
    @Nullable SuccessorWait successorWait() {
        return successorWait;
    }

    /** See {@link Claimable#departed}. */
    QueueConsumer departed() {
        if (departed == null) {
            departed = new QueueConsumer(new NoEndpoint(), new Subscription("", false, false, 0, false, 0));
            departed.noteCancelled();
        }
        return departed;
    }

    /** See {@link Claimable#holdBucket}. */
    int holdMissing(long position, QueueConsumer consumer) {
        consumer.occupySlot();
        add(consumer);
        missing.put(--lastAttempt, new Missing(position, consumer));
        return lastAttempt;
    }

    /** Ends a claim that {@link #holdMissing} has granted, and returns its consumer. Returns null for any other delivery. */
    @Nullable QueueConsumer releaseMissing(Delivery delivery) {
        Missing claim = missing.get(delivery.attempt());
        if (claim == null || claim.position != delivery.position()) {
            return null;
        }
        missing.remove(delivery.attempt());
        claim.consumer.freeSlot();
        return claim.consumer;
    }

    /** The endpoint of a consumer that is in no dispatcher, and so gets no event. */
    private static final class NoEndpoint implements ConsumerEndpoint {
        @Override
        public void deliver(QueueConsumer consumer, Delivery delivery) {
            throw new IllegalStateException("a delivery to a consumer that has left");
        }

        @Override
        public void cancelled(QueueConsumer consumer) {}

        @Override
        public void wantsCredit(QueueConsumer consumer) {}

        @Override
        public void creditReturned(QueueConsumer consumer, int count) {}
    }
}
