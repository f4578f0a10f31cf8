package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;

/** Applies a queue's length limits and TTL to its messages. */
public final class QueueLimits {
    private final long ttlMillis;
    private final long maxLength;
    private final long maxBytes;
    private final boolean dropsHead;

    public QueueLimits(QueueSettings settings) {
        ttlMillis = settings.messageTtlMillis().orElse(QueueEntry.NEVER);
        maxLength = settings.maxLength().orElse(Long.MAX_VALUE);
        maxBytes = settings.maxLengthBytes().orElse(Long.MAX_VALUE);
        dropsHead = settings.overflow() == Overflow.DROP_HEAD;
    }

    /** Whether the TTL is 0, so that a message must be delivered at once or not at all. */
    public boolean forbidWaiting() {
        return ttlMillis == 0;
    }

    /** Whether a length limit may drop the queue's oldest messages. */
    public boolean mayDrop() {
        return requireDrop(Long.MAX_VALUE, Long.MAX_VALUE);
    }

    public boolean isExceededBy(long count, long bytes) {
        return count > maxLength || bytes > maxBytes;
    }

    /** Whether a backlog of this size exceeds a limit, so that its head must be dropped. */
    public boolean requireDrop(long count, long bytes) {
        return dropsHead && isExceededBy(count, bytes);
    }

    /** Whether a backlog of this size would exceed a limit, so that the new message must be refused. */
    public boolean requireRefusal(long count, long bytes) {
        return !dropsHead && isExceededBy(count, bytes);
    }

    /** The expiry time of a message that arrives now. */
    public long expiry(Message message, long nowMillis) {
        return later(nowMillis, Math.min(ttlMillis, message.header().expirationMillis()));
    }

    /** Adds a duration to a time without overflow. */
    public static long later(long nowMillis, long millis) {
        return millis > QueueEntry.NEVER - nowMillis ? QueueEntry.NEVER : nowMillis + millis;
    }
}
