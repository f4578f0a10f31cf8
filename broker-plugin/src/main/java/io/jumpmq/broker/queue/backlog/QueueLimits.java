package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;

/** How many messages a queue may have, how large they may be together, and how long they may wait: its settings as each message meets them. */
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

    /** Whether a message has to be delivered in the moment in which it comes, or not at all. */
    public boolean forbidWaiting() {
        return ttlMillis == 0;
    }

    public boolean isExceededBy(long count, long bytes) {
        return count > maxLength || bytes > maxBytes;
    }

    /** Whether so many messages are too many, and those in front have to go. */
    public boolean requireDrop(long count, long bytes) {
        return dropsHead && isExceededBy(count, bytes);
    }

    /** Whether so many messages would be too many, and the last one is refused for that. */
    public boolean requireRefusal(long count, long bytes) {
        return !dropsHead && isExceededBy(count, bytes);
    }

    /** When a message expires that comes now. */
    public long expiry(Message message, long nowMillis) {
        return later(nowMillis, Math.min(ttlMillis, message.header().expirationMillis()));
    }

    /** The time after so many milliseconds, of which there may be more than time has. */
    public static long later(long nowMillis, long millis) {
        return millis > QueueEntry.NEVER - nowMillis ? QueueEntry.NEVER : nowMillis + millis;
    }
}
