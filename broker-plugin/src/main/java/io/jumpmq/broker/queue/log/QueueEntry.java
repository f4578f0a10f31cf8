package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Stamp;
import org.jspecify.annotations.Nullable;

/**
 * One message in one queue. Only the queue's loop uses it, and other loops see it as {@link Delivery deliveries}.
 *
 * <p>Each message in memory has one instance of 56 bytes, so every added field is costly.
 */
public class QueueEntry {
    /** The value of {@link #expiresAtMillis} for a message that does not expire. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final DeathReason[] DEATHS = DeathReason.values();

    // The bits of the flags.
    private static final int LOGGED = 1;
    private static final int PERSISTENT = 1 << 1;
    private static final int HEADERS_COUNTED = 1 << 2;
    private static final int ANNOTATED = 1 << 3;
    private static final int RELAYED = 1 << 4;
    private static final int FETCHED = 1 << 5;

    private Message message;
    private final long position;
    private long expiresAtMillis;
    private final byte priority;

    /** How many times it was delivered and returned. */
    private int acquiredCount;

    private int deliveryCount;

    /** See {@link #unreachedCount()}. */
    private byte unreachedCount;

    /** A field for each flag would make the entry larger. */
    private byte flags;

    /** The ordinal of {@link #death()}, or -1. A reference would make the entry larger. */
    private byte death = -1;

    private @Nullable QueueConsumer consumer;
    private @Nullable PendingConfirm confirm;

    public QueueEntry(Message message, long position, long expiresAtMillis, int priority) {
        this.message = message;
        this.position = position;
        this.expiresAtMillis = expiresAtMillis;
        this.priority = (byte) priority;
    }

    /** Creates an entry. The stamp is optional, and takes no memory if it is null. */
    public static QueueEntry of(
            Message message, long position, long expiresAtMillis, int priority, @Nullable Stamp stamp) {
        return stamp == null
                ? new QueueEntry(message, position, expiresAtMillis, priority)
                : new Stamped(message, position, expiresAtMillis, priority, stamp);
    }

    /** Takes the place of another entry for the same message, which must not be used afterwards. */
    public void takeOver(QueueEntry other) {
        acquiredCount = other.acquiredCount;
        deliveryCount = other.deliveryCount;
        unreachedCount = other.unreachedCount;
        flags = other.flags;
        consumer = other.consumer;
        confirm = other.confirm;
    }

    private boolean has(int flag) {
        return (flags & flag) != 0;
    }

    private void set(int flag, boolean isSet) {
        flags = (byte) (isSet ? flags | flag : flags & ~flag);
    }

    /** The stamp of its publish; null unless its origin may resend that publish. */
    public @Nullable Stamp stamp() {
        return null;
    }

    public int bucket() {
        return Delivery.NO_BUCKET;
    }

    /** The time since its latest delivery, up to 49 days. Only an elastic queue records it; others return 0. */
    public long unsettledMillis(long nowMillis) {
        return 0;
    }

    /** An immutable copy, as a log stores it. */
    public LogListener.Stored stored(boolean isPersistent) {
        return new LogListener.Stored(
                position,
                message,
                expiresAtMillis,
                deliveryCount,
                death(),
                isPersistent,
                annotated(),
                stamp(),
                storedBucket());
    }

    /** See {@link LogListener.Stored#bucket}. */
    protected int storedBucket() {
        return bucket();
    }

    public Delivery delivery(int attempt) {
        return new Delivery(message, position, attempt, acquiredCount, deliveryCount, bucket());
    }

    /** Why it died; null if it is alive, or once its dead letter is safe. */
    public @Nullable DeathReason death() {
        return death < 0 ? null : DEATHS[death];
    }

    @SuppressWarnings("EnumOrdinal") // The ordinal is never stored or sent.
    public void setDeath(@Nullable DeathReason reason) {
        death = (byte) (reason == null ? -1 : reason.ordinal());
    }

    public Message message() {
        return message;
    }

    /** Replaces the message's header. */
    public void annotate(MessageHeader header) {
        message = message.with(header);
        set(ANNOTATED, true);
    }

    /**
     * Whether the body is in memory. If not, only the log has it: the entry is an unsettled delivery, and is paged out
     * if it is requeued.
     */
    public boolean hasBody() {
        return message.hasBody();
    }

    /** Drops the body from memory. The log must have the message. */
    public void releaseBody() {
        message = message.withoutBody();
    }

    /** Takes the body from a copy that was read from the log. */
    public void restoreBody(Message stored) {
        message = stored.with(message.header());
    }

    /** The size of the body if it is in memory; else 0. */
    public int residentBodyBytes() {
        return hasBody() ? message.bodyBytes() : 0;
    }

    /** Its sequence number in its queue, in the order of publishing. A requeued entry returns to this position. */
    public long position() {
        return position;
    }

    /** When it expires, in milliseconds since the epoch; {@link Long#MAX_VALUE} if it does not. */
    public long expiresAtMillis() {
        return expiresAtMillis;
    }

    void setExpiry(long millis) {
        expiresAtMillis = millis;
    }

    /** A copy with another expiry, which only a log may use. */
    QueueEntry withExpiry(long millis) {
        int bucket = storedBucket();
        QueueEntry copy = new Stamped(message, position, millis, priority, stamp()) {
            @Override
            protected int storedBucket() {
                return bucket;
            }
        };
        copy.takeOver(this);
        copy.death = death;
        return copy;
    }

    /** Postpones the expiry to at least this time. */
    public void postponeExpiry(long millis) {
        expiresAtMillis = Math.max(expiresAtMillis, millis);
    }

    /** From 0 to 255. It selects the message's sequence in the {@code PriorityBacklog}. */
    public int priority() {
        return Byte.toUnsignedInt(priority);
    }

    /** Whether it was delivered before, or may have been delivered before a crash or a failover. */
    public boolean redelivered() {
        return acquiredCount != 0;
    }

    /** Notes that an earlier leader, or this one before a crash, may have delivered it. */
    public void markPossiblyAcquired() {
        acquiredCount = redelivered() ? acquiredCount : Delivery.POSSIBLY_ACQUIRED;
    }

    /** How often it was delivered and returned, or {@link Delivery#POSSIBLY_ACQUIRED}. */
    public int acquiredCount() {
        return acquiredCount;
    }

    /** How many of its deliveries have failed. */
    public int deliveryCount() {
        return deliveryCount;
    }

    /** Counts a delivery that ended without an acknowledgement. */
    public void countReturn() {
        acquiredCount = Math.max(0, acquiredCount) + 1;
    }

    /** How many of its returns came from clients that had not reached it. This is not stored, and stops rising at 127. */
    public int unreachedCount() {
        return unreachedCount;
    }

    public void countUnreached() {
        unreachedCount = (byte) Math.min(Byte.MAX_VALUE, unreachedCount + 1);
    }

    public void countFailure() {
        deliveryCount++;
    }

    /**
     * Restores counts that were kept elsewhere while the entry was paged out. It never lowers a count, and
     * a redelivered message stays redelivered.
     */
    public void raiseCounts(int acquired, int failed) {
        acquiredCount = acquired == 0 ? acquiredCount : Math.max(acquiredCount, acquired);
        deliveryCount = Math.max(deliveryCount, failed);
    }

    /** The consumer whose prefetch slot it occupies, if any. */
    public @Nullable QueueConsumer consumer() {
        return consumer;
    }

    /** Occupies a prefetch slot of the consumer. A fetched message has no consumer. */
    public void attach(@Nullable QueueConsumer holder) {
        consumer = holder;
        set(FETCHED, holder == null);
        if (holder != null) {
            holder.occupySlot();
        }
    }

    /** Whether its latest delivery went to no consumer. Unlike {@link #consumer}, this outlasts {@link #detach}. */
    public boolean fetched() {
        return has(FETCHED);
    }

    /** Frees its prefetch slot, and returns the consumer that had it. */
    public @Nullable QueueConsumer detach() {
        QueueConsumer holder = consumer;
        if (holder != null) {
            holder.freeSlot();
            consumer = null;
        }
        return holder;
    }

    /** Whether the log has it, or is about to write it. */
    public boolean logged() {
        return has(LOGGED);
    }

    public void markLogged() {
        set(LOGGED, true);
    }

    public void markDeleted() {
        set(LOGGED, false);
    }

    /** Copies the state that the log has stored for this entry, after it was loaded. */
    public void markLoaded(LogListener.Stored stored, boolean isPersistent) {
        set(ANNOTATED, stored.annotated());
        set(LOGGED, true);
        set(PERSISTENT, isPersistent);
        acquiredCount = stored.deliveryCount();
        deliveryCount = stored.deliveryCount();
        setDeath(stored.death());
    }

    /** Whether its header has changed since it was enqueued. */
    public boolean annotated() {
        return has(ANNOTATED);
    }

    /**
     * Whether another queue keeps the message, and this one only delivers it. It never enters the backlog or the log.
     */
    public boolean relayed() {
        return has(RELAYED);
    }

    public void markRelayed() {
        set(RELAYED, true);
    }

    /** Whether its queue counts it as a persistent message. */
    public boolean persistent() {
        return has(PERSISTENT);
    }

    public void markPersistentCounted(boolean counted) {
        set(PERSISTENT, counted);
    }

    /** Whether its queue counts the memory of its headers. */
    public boolean headersCounted() {
        return has(HEADERS_COUNTED);
    }

    public void markHeadersCounted(boolean counted) {
        set(HEADERS_COUNTED, counted);
    }

    /**
     * Its pending publisher confirm. It is set only if a consumer's acknowledgement may cause the confirm to be sent
     * before the message is durable.
     */
    public @Nullable PendingConfirm confirm() {
        return confirm;
    }

    public void confirmWhenConsumed(PendingConfirm pending) {
        confirm = pending;
    }

    /**
     * The memory that a message takes besides its body: the routing key, the header, and the unused rest of a large
     * body's last G1 region.
     */
    public int headerBytes() {
        return message.footprint() - Message.OVERHEAD_BYTES - residentBodyBytes() + message.paddingBytes();
    }

    /** The memory that it takes until it is paged out. */
    public int footprint() {
        return message.footprint();
    }

    /** Size of the body in bytes. */
    public int bodyBytes() {
        return message.bodyBytes();
    }

    static class Stamped extends QueueEntry {
        private final @Nullable Stamp stamp;

        Stamped(Message message, long position, long expiresAtMillis, int priority, @Nullable Stamp stamp) {
            super(message, position, expiresAtMillis, priority);
            this.stamp = stamp;
        }

        @Override
        public @Nullable Stamp stamp() {
            return stamp;
        }
    }
}
