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
 * @param servedMillis for how long clients have consumed or polled it without a break: at least 1, or 0 if none does now
 */
public record QueueStat(
        int ready, int dead, int consumers, @Nullable Long headTimestamp, long next, long servedMillis) {
    /** For a source that knows only whether the queue has consumers now. */
    public QueueStat(int ready, int dead, int consumers, @Nullable Long headTimestamp, long next) {
        this(ready, dead, consumers, headTimestamp, next, Integer.signum(consumers));
    }

    public QueueStat withServedMillis(long millis) {
        return new QueueStat(ready, dead, consumers, headTimestamp, next, millis);
    }
}
