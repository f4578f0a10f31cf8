package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;

/** How {@link Retries} stops and resumes a queue's consumers. */
public interface ConsumerControl {
    /** Called when a consumer is no longer held back. */
    void resume(QueueConsumer consumer);

    /** Stops or resumes all deliveries, to limit them during and after an outage. */
    void setPausedForOutage(boolean on);

    /** Makes the next deliveries come from the buckets with the newest messages, or ends that. */
    void setPrefersNewest(boolean on);
}
