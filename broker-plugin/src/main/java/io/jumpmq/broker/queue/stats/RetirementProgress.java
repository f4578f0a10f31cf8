package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * The progress of draining a queue from a ring, which moves its messages to the ring's other queues.
 *
 * @param moved the messages that this leader has moved
 * @param left the ready and unacknowledged messages
 * @param obstacle why no message has moved for a second; null if the drain makes progress
 * @param stalledMillis for how long it has made no progress
 * @param expectedWaitMillis how long the queue's messages may normally wait or stay unacknowledged
 */
public record RetirementProgress(
        long moved, long left, @Nullable String obstacle, long stalledMillis, long expectedWaitMillis) {
    private static final long BLOCKED_MILLIS = 10_000;

    /** Whether the obstacle has lasted long enough to warn an operator. */
    public boolean isBlocked() {
        return obstacle != null && stalledMillis >= Math.max(BLOCKED_MILLIS, expectedWaitMillis);
    }
}
