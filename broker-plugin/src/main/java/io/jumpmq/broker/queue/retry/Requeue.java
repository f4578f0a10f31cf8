package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;

/**
 * The circumstances of a requeue.
 *
 * @param older how many older deliveries of the same client are requeued with this one
 * @param count how many are requeued together
 */
public record Requeue(Settlement how, Recipient recipient, int older, int count, long deliveryLimit) {
    /** Whether a failure would exceed the delivery limit. */
    boolean isLastAttempt(QueueEntry entry) {
        return entry.deliveryCount() >= deliveryLimit;
    }
}
