package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.stats.QueueLag;

/** An origin's unanswered publishes to one leader, by {@link NumberedPublish#number}. On the origin's loop. */
public interface PublishLedger {
    void answered(long number, PublishOutcome outcome);

    /** The number, size and age of the publishes that are not yet safe. */
    QueueLag lag();
}
