package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * A queue's counts at one moment.
 *
 * @param ready messages that wait to be delivered
 * @param dead messages that died and are kept until their dead letters are safe
 * @param headTimestamp when the next message was published, by its publisher's clock, in seconds since 1970; null if
 *     unknown
 * @param next the position that the next message gets
 */
public record QueueStat(
        int ready, int dead, int consumers, @Nullable Long headTimestamp, long next) {}
