package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Carries the rest of a message's time to live along when the broker moves the message to another queue, without
 * changing its expiration property. The value travels in an internal header, because the other queue may be on another
 * node. That queue removes the header. Only a retirement sends it, so it also marks a message that must not {@linkplain
 * Gate#requiresRefusal displace} another.
 *
 * <p>A publisher can set the header too. So a queue honours it only in a publish that the broker retries after a
 * refusal, and each sender of such a publish first {@linkplain #attach replaces} or {@linkplain #detach removes} it.
 */
public final class RemainingTtl {
    private static final String HEADER = "x-jumpmq-ttl";

    private RemainingTtl() {}

    /** Attaches a TTL. {@link QueueEntry#NEVER} becomes the longest one, which never ends either, but counts as present. */
    public static Message attach(Message message, long millis) {
        return message.with(message.header().with(HEADER, Math.min(millis, QueueEntry.NEVER - 1)));
    }

    /** The remaining TTL in milliseconds; {@link QueueEntry#NEVER} if the message carries none. */
    public static long of(Message message) {
        return message.header().brokerHeader(HEADER) instanceof Number millis
                ? Math.max(0, millis.longValue())
                : QueueEntry.NEVER;
    }

    /** Returns the message without a remaining TTL. */
    public static Message detach(Message message) {
        return of(message) == QueueEntry.NEVER
                ? message
                : message.with(message.header().without(HEADER));
    }
}
