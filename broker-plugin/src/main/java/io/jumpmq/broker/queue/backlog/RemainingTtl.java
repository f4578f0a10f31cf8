package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Carries the rest of a message's time to live along when the broker moves the message to another queue, without
 * changing its expiration property. The value travels in an internal header, because the other queue may be on another
 * node. That queue removes the header.
 */
public final class RemainingTtl {
    private static final String HEADER = "x-jumpmq-ttl";

    private RemainingTtl() {}

    public static Message attach(Message message, long millis) {
        return message.with(message.header().with(HEADER, millis));
    }

    /** The remaining TTL in milliseconds; {@link QueueEntry#NEVER} if the message carries none. */
    public static long of(Message message) {
        return message.header().header(HEADER) instanceof Number millis
                ? Math.max(0, millis.longValue())
                : QueueEntry.NEVER;
    }

    public static Message detach(Message message) {
        return message.with(message.header().without(HEADER));
    }
}
