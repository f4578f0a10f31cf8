package io.jumpmq.broker.queue.stored;

/**
 * The number of a queue's ready and unsettled messages, and the range of their positions.
 *
 * @param oldest a lower bound for their positions; {@code next} if there are none
 * @param next the position that the next message gets
 * @param messages how many there are
 */
public record Remainder(long oldest, long next, long messages) {
    /** An upper bound on the number of messages below a position. It is 0 only if there is none. */
    public long before(long position) {
        return Math.min(messages, Math.max(0, position - oldest));
    }
}
