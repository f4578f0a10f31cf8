package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import java.util.Set;

/**
 * A snapshot of a delivery that a client has not settled, for the management API. Its age and its extension outlast a
 * failover, unlike those that the queue knows.
 *
 * @param position the message's position in its queue
 */
public record DeliveryInfo(long position, long ageMillis, boolean isExtended) {
    /** Selects the deliveries of some of a queue's messages. */
    public record Selection(QueueRecord queue, Set<Long> positions) {
        public boolean includes(QueueRecord from, Delivery delivery) {
            return from == queue && positions.contains(delivery.position());
        }
    }
}
