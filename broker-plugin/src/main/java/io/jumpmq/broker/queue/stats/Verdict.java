package io.jumpmq.broker.queue.stats;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Whether an elastic queue keeps up, and if not, the main reason.
 *
 * @param neededConsumers about how many consumers of the typical speed the queue needs. Parked keys do not count, and
 *     it never exceeds the number of buckets that have messages
 * @param lagMillis the age of the oldest message that waits for a consumer, in the queue or in a prefetch buffer
 * @param member the member that is slow, is busy or has the hot key; else null
 * @param bucket the bucket of the hot key; else -1
 */
public record Verdict(
        Kind kind,
        int neededConsumers,
        long lagMillis,
        @Nullable String member,
        int bucket) {
    /** The verdict on a queue without messages. */
    public static final Verdict IDLE = new Verdict(Kind.KEEPS_UP, 0, 0, null, -1);

    /** The possible verdicts. */
    public enum Kind {
        KEEPS_UP,
        /** One bucket receives more work than its member can do, or still has a backlog from such a period. */
        HOT_KEY,
        /** One member is behind, and is stalled or clearly slower than the others. */
        SLOW_MEMBER,
        /** One member is behind with several keys, and is no slower than the others. */
        BUSY_MEMBER,
        /** The members keep up, but some keys fail, are paused or stay unacknowledged. */
        STUCK_KEYS,
        NEEDS_CONSUMERS;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * This verdict, adjusted for a queue that also has stuck keys. A verdict that reports a lag is not changed, because
     * a lag is more urgent.
     */
    public Verdict withStuckKeys() {
        return kind == Kind.KEEPS_UP ? new Verdict(Kind.STUCK_KEYS, neededConsumers, lagMillis, null, -1) : this;
    }
}
