package io.jumpmq.management.api.common;

import io.jumpmq.broker.catalog.QueueRecord;

/**
 * Converts between a message's position in a queue and its <i>sequence</i>, by which the API names it. Positions start
 * again when a queue is deleted and declared again. So a sequence is the position plus an offset that depends on the
 * queue's id, and one from an earlier queue of the same name matches no message.
 */
public final class Sequences {
    /** The position of a sequence that lies before the queue's first. No message has it. */
    private static final long NO_POSITION = Long.MAX_VALUE;

    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;
    private static final int OFFSET_BITS = 52;

    private Sequences() {}

    /** Returns a string, since the number may exceed JavaScript's precision. */
    public static String of(QueueRecord queue, long position) {
        return Long.toString(offset(queue) + position);
    }

    public static long position(QueueRecord queue, long sequence) {
        return sequence < offset(queue) ? NO_POSITION : sequence - offset(queue);
    }

    /** Fibonacci hashing puts the offsets of nearby ids far apart. */
    private static long offset(QueueRecord queue) {
        return (queue.id() * GOLDEN_RATIO) >>> (Long.SIZE - OFFSET_BITS);
    }
}
