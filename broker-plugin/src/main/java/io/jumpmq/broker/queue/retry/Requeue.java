package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import org.jspecify.annotations.Nullable;

/**
 * The circumstances of a requeue.
 *
 * @param consumer null if the delivery was not a consumer's
 * @param followsFinishedWork whether that consumer has acknowledged an earlier delivery, and no later one
 * @param older how many older deliveries of the same client are requeued with this one
 * @param count how many are requeued together
 */
public record Requeue(
        Settlement how,
        Recipient recipient,
        @Nullable QueueConsumer consumer,
        boolean followsFinishedWork,
        int older,
        int count,
        long deliveryLimit) {
    /** Whether the consumer has acknowledged a later delivery, as a worker does that holds a countdown. */
    boolean isPassed() {
        return consumer != null && consumer.acknowledgedAttempt() != 0 && !followsFinishedWork;
    }

    /** Whether a failure would exceed the delivery limit. */
    boolean isLastAttempt(QueueEntry entry) {
        return entry.deliveryCount() >= deliveryLimit;
    }

    /** Whether the queue {@linkplain Lookahead looks ahead}, and all retries that the limit allows take no longer than this. */
    boolean haveRetriesEnded(RetrySettings retry, long failingMillis) {
        return retry.looksAhead() && retry.retriesFitInto(failingMillis, deliveryLimit);
    }

    /** Whether a consumer has failed several deliveries with one nack, which does not say which of them is bad. */
    boolean isBatchFailure(RetrySettings retry) {
        return how == Settlement.NACK && count > 1 && recipient == Recipient.CONSUMER && retry.failsNacks();
    }

    /** The same as a return, which is delayed and is evidence of an outage, but is no failure of its message. */
    Requeue asReturn() {
        return new Requeue(Settlement.RETURN, recipient, consumer, followsFinishedWork, older, count, deliveryLimit);
    }
}
