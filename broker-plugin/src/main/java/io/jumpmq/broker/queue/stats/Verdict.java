package io.jumpmq.broker.queue.stats;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Whether an elastic queue keeps up, and if not, the main reason.
 *
 * @param neededConsumers about how many consumers of the typical speed the queue needs. Parked keys do not count, and
 *     it never exceeds the number of buckets that have messages
 * @param lag the age of the oldest message that waits for a consumer, in the queue or in a prefetch buffer. Stuck keys
 *     count only while the queue cannot deliver normally to any consumer
 * @param member the member that is slow, is busy, fails, has prefetched too much or has the hot key; else null
 * @param bucket the bucket of the hot key, or one that waits because its member {@linkplain #missesTurns misses its turns};
 *     else -1
 * @param prefetched how many messages that member's consumer keeps from other consumers because its prefetch
 *     limit is too high or missing; 0 unless that causes a delay
 * @param failedShare for {@link Kind#FREQUENT_FAILURES}, the share of recent messages that failed at their first
 *     attempt; else 0
 * @param stalledMembers how many members have long owed an acknowledgement. If there are any, a slow member is one of
 *     them. It is 0 in verdicts on failures or on the whole queue
 * @param late null unless a message has waited too long. The queue then does not keep up
 */
public record Verdict(
        Kind kind,
        int neededConsumers,
        Age lag,
        @Nullable String member,
        int bucket,
        int prefetched,
        double failedShare,
        int stalledMembers,
        @Nullable LateMessage late) {
    /** The verdict on a queue without messages. */
    public static final Verdict IDLE = new Verdict(Kind.KEEPS_UP, 0, Age.NONE, null, -1, 0, 0, 0);

    /** A verdict without a late message. */
    public Verdict(
            Kind kind,
            int neededConsumers,
            Age lag,
            @Nullable String member,
            int bucket,
            int prefetched,
            double failedShare,
            int stalledMembers) {
        this(kind, neededConsumers, lag, member, bucket, prefetched, failedShare, stalledMembers, null);
    }

    /**
     * How long a message has waited.
     *
     * @param isSinceStart whether the message is older, because the queue's leader found it in the log when it started
     */
    public record Age(long millis, boolean isSinceStart) {
        public static final Age NONE = new Age(0, false);
    }

    /** The possible verdicts. */
    public enum Kind {
        /** No message has waited too long, and the queue knows of no other trouble. */
        KEEPS_UP,

        /** A message has waited too long, or may have under an earlier leader, and no other verdict explains that. */
        BEHIND,

        /** One bucket receives more work than its member can do, or still has a backlog from such a period. */
        HOT_KEY,
        /** As {@link #HOT_KEY}, where that key is empty or is the queue's name, so that the publishers have set none. */
        NO_KEY,
        /** One member is behind, and is stalled or clearly slower than the others. */
        SLOW_MEMBER,
        /** One member is behind with several keys, and is no slower than the others; or it misses its turns under a limit. */
        BUSY_MEMBER,
        /** The members keep up, but some keys fail, are paused or stay unacknowledged. */
        STUCK_KEYS,
        NEEDS_CONSUMERS,
        /** The queue has messages, and no consumer. */
        NO_CONSUMERS,
        /** Messages wait in the buffer of a consumer without a prefetch limit, where no other consumer can get them. */
        NO_PREFETCH_LIMIT,
        /** Consumers are idle, because one with a high prefetch limit holds the messages of their keys. */
        HIGH_PREFETCH,
        /** One member fails every message, while others succeed. */
        FAILING_MEMBER,
        /** A large share of the messages fails, but not all. */
        FREQUENT_FAILURES,
        /** An operator has paused the whole queue. */
        PAUSED,
        /** Messages wait because the queue has reached its delivery rate or its limit on unsettled deliveries. */
        LIMITED,
        /** Workers have asked the whole queue to back off, and it delivers nothing or starts gradually. */
        BACKING_OFF,
        /** All keys fail. */
        OUTAGE,
        /** An outage has ended, and the consumers are clearing its backlog. */
        RECOVERING;

        /** Whether its only harm is that messages wait, which the user may expect. */
        public boolean isAboutWaits() {
            return switch (this) {
                case KEEPS_UP, FAILING_MEMBER, FREQUENT_FAILURES, PAUSED, LIMITED, BACKING_OFF, OUTAGE, RECOVERING ->
                    false;
                case BEHIND,
                        HOT_KEY,
                        NO_KEY,
                        SLOW_MEMBER,
                        BUSY_MEMBER,
                        STUCK_KEYS,
                        NEEDS_CONSUMERS,
                        NO_CONSUMERS,
                        NO_PREFETCH_LIMIT,
                        HIGH_PREFETCH -> true;
            };
        }

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * This verdict, adjusted for a queue that also has stuck keys. A verdict that reports a lag is more urgent, unless the late
     * message only waits behind a delivery that hangs.
     */
    public Verdict withStuckKeys(boolean hasOverdueKeys) {
        boolean awaitsHang = kind == Kind.BEHIND && hasOverdueKeys && late != null && late.waitsFor() == Obstacle.ORDER;
        return kind == Kind.KEEPS_UP || awaitsHang ? withKind(Kind.STUCK_KEYS) : this;
    }

    /** This verdict for a queue whose messages wait no longer than its user expects. Only failures and interruptions still count. */
    public Verdict withExpectedWait() {
        return kind.isAboutWaits() ? forWholeQueue(Kind.KEEPS_UP, neededConsumers, lag) : this;
    }

    /** A verdict that names no member. */
    public static Verdict forWholeQueue(Kind kind, int neededConsumers, Age lag) {
        return new Verdict(kind, neededConsumers, lag, null, -1, 0, 0, 0);
    }

    public Verdict withNeededConsumers(int needed) {
        return new Verdict(kind, needed, lag, member, bucket, prefetched, failedShare, stalledMembers, late);
    }

    public Verdict withKind(Kind other) {
        return new Verdict(other, neededConsumers, lag, member, bucket, prefetched, failedShare, stalledMembers, late);
    }

    /**
     * This verdict for a queue that has a late message. It stays if it may explain the wait. A verdict on lag does not explain
     * a standstill, unless its member has stopped acknowledging. Nor does it explain a wait for the queue to load.
     */
    public Verdict with(LateMessage message) {
        boolean explains = switch (kind) {
            case KEEPS_UP -> false;
            case BUSY_MEMBER -> missesTurns() && !message.isStandstill() && message.loading() == null;
            case STUCK_KEYS -> message.waitsFor() == Obstacle.ORDER;
            case NEEDS_CONSUMERS ->
                !message.isStandstill() && message.loading() == null && message.waitsFor() != Obstacle.DISK;
            case PAUSED, OUTAGE, NO_CONSUMERS -> true;
            case HOT_KEY, NO_KEY, SLOW_MEMBER -> (!message.isStandstill() && message.loading() == null) || isStall();
            default -> !message.isStandstill() || isStall();
        };
        return explains
                ? new Verdict(
                        kind, neededConsumers, lag, member, bucket, prefetched, failedShare, stalledMembers, message)
                : new Verdict(Kind.BEHIND, neededConsumers, message.age(), null, -1, 0, 0, 0, message);
    }

    /** Whether any late message would turn it into {@link Kind#BEHIND}. */
    public boolean namesNoCause() {
        return kind == Kind.KEEPS_UP || (kind == Kind.BUSY_MEMBER && !missesTurns());
    }

    /** Whether the queue is behind only because it is reading an inherited backlog, or has not yet seen that move. */
    public boolean isStarting() {
        return kind == Kind.BEHIND && late != null && (late.loading() != null || late.isPresumed());
    }

    /** As {@link #prefetched}, but 0 if the consumer has a prefetch limit. */
    public int prefetchedWithoutLimit() {
        return kind == Kind.HIGH_PREFETCH ? 0 : prefetched;
    }

    /** Whether the member that it names acknowledges nothing at all. */
    public boolean isStall() {
        return (kind == Kind.SLOW_MEMBER || kind == Kind.NO_PREFETCH_LIMIT) && stalledMembers > 0;
    }

    public long lagMillis() {
        return lag.millis;
    }

    /** Whether keys wait because other members take all deliveries that a limit allows, while this one is busy. */
    public boolean missesTurns() {
        return kind == Kind.BUSY_MEMBER && bucket >= 0;
    }
}
