package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Tells whether an elastic queue without consumers serves as a dead-letter queue: its oldest message has failed in another
 * queue. A message that has only expired there was delayed, and one that has failed here was redriven; both await a consumer.
 */
final class KeptDeadLetters {
    private static final long NONE = -1;

    private final String queue;

    /** The position of the message that {@link #arePresent} describes. */
    private long examined = NONE;

    private volatile boolean arePresent;

    KeptDeadLetters(String queue) {
        this.queue = queue;
    }

    /** To be called every few seconds. An oldest message that is paged out is loaded for the next call. */
    void review(QueueParts parts) {
        Backlog ready = parts.ready();
        if (!(ready instanceof BucketBacklog) || parts.consumers().count() > 0 || ready.count() == 0) {
            examined = NONE;
            arePresent = false;
        } else if (ready.firstPosition() != examined) {
            QueueEntry head = ready.head();
            if (head == null) {
                parts.feed().loadOldest();
                return;
            }
            examined = ready.firstPosition();
            arePresent = DeadLetter.deaths(head.message()).stream()
                    .limit(1)
                    .anyMatch(death -> death.isFailure() && !death.queue().equals(queue));
        }
    }

    /** Any thread may call it. */
    boolean arePresent() {
        return arePresent;
    }
}
