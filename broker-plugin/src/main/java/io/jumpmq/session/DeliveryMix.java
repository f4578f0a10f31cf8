package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;

/**
 * Tells whether a connection that hands a delivery back was also working for another queue, whose message may be what
 * has made the client go away. A client stops its consumers one after another, so deliveries that it has already handed
 * back count too. Belongs to the connection's loop.
 */
public final class DeliveryMix {
    /** One kind of deliveries. It takes the same time and memory for any number of queues. */
    private static final class Group {
        // The unsettled deliveries. They all come from one queue if the sum is that many times its hash.
        private int count;
        private long sumOfHashes;

        // The queue and time of the latest departure, and the time of the latest one from any other queue.
        private long departedHash;
        private long departedMillis = Long.MIN_VALUE;
        private long otherDepartedMillis = Long.MIN_VALUE;

        void add(long hash, int sign) {
            count += sign;
            sumOfHashes += sign * hash;
        }

        void departed(long hash, long nowMillis) {
            otherDepartedMillis = hash == departedHash ? otherDepartedMillis : departedMillis;
            departedHash = hash;
            departedMillis = nowMillis;
        }

        boolean hasOtherQueue(long hash, long sinceMillis) {
            return sumOfHashes != count * hash
                    || (hash == departedHash ? otherDepartedMillis : departedMillis) >= sinceMillis;
        }
    }

    private final Group first = new Group();
    private final Group redelivered = new Group();

    /** Records a delivery that the client must settle. The caller later calls {@link #ended}. */
    public void delivered(QueueRecord queue, Delivery delivery) {
        groupOf(delivery).add(hashOf(queue), 1);
    }

    public void ended(QueueRecord queue, Delivery delivery) {
        groupOf(delivery).add(hashOf(queue), -1);
    }

    /** Records that a delivery is handed back because its consumer goes away, and returns the kind of that departure. */
    public Settlement departure(QueueRecord queue, Delivery delivery, long deliveredMillis, long nowMillis) {
        long hash = hashOf(queue);
        groupOf(delivery).departed(hash, nowMillis);
        if (redelivered.hasOtherQueue(hash, deliveredMillis)) {
            return Settlement.SHARED_DEPARTURE;
        }
        return first.hasOtherQueue(hash, deliveredMillis) ? Settlement.BUSY_DEPARTURE : Settlement.DEPARTURE;
    }

    private Group groupOf(Delivery delivery) {
        return delivery.redelivered() ? redelivered : first;
    }

    /** Mixes the id's bits, so that the hashes of different queues do not add up to those of another. */
    private static long hashOf(QueueRecord queue) {
        long hash = (queue.id() + 1) * 0x9e3779b97f4a7c15L;
        hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
        return hash ^ (hash >>> 31);
    }
}
