package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * The progress of a retiring queue's leader in moving its messages to other queues.
 *
 * @param moved the messages that this leader has moved
 * @param left the ready and unacknowledged messages
 * @param obstacle why no message has moved for a second; null if the retirement makes progress
 */
public record RetirementProgress(
        long moved, long left, @Nullable String obstacle) {}
