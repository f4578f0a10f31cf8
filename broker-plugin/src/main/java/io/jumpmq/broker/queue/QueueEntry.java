package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import org.jspecify.annotations.Nullable;

/**
 * One message in one queue, for the queue's loop alone; others are told of it in {@link Delivery deliveries}.
 *
 * <p>There is one of these for each message that a queue has in memory: 56 bytes, fields in this order for their reason only.
 */
public final class QueueEntry {
    /** For {@link #expiresAtMillis}: never. */
    static final long NEVER = Long.MAX_VALUE;

    private Message message;
    private final long position;
    private final long expiresAtMillis;
    private final byte priority;

    /** How often it was delivered and came back. */
    int acquiredCount;

    int deliveryCount;
    /** Whether the log holds it, or is to hold it. */
    boolean logged;
    /** Whether it is counted among the persistent ones of its queue. */
    boolean persistent;
    /** Whether its headers are counted among those that take memory. */
    boolean headersCounted;
    /** Why it died, until its dead letter is safe. */
    @Nullable DeathReason death;

    @Nullable QueueConsumer consumer;

    /** Who waits for the log to make it durable. */
    @Nullable PendingConfirm confirm;

    QueueEntry(Message message, long position, long expiresAtMillis, int priority) {
        this.message = message;
        this.position = position;
        this.expiresAtMillis = expiresAtMillis;
        this.priority = (byte) priority;
    }

    public Message message() {
        return message;
    }

    /** Has it say something else before its body. */
    void annotate(MessageHeader header) {
        message = new Message(message.exchange(), message.routingKey(), header, message.body());
    }

    /** Its place among all messages of its queue, in the order of publishing. A requeued entry goes back to it. */
    public long position() {
        return position;
    }

    /** When it expires, in milliseconds since the epoch; {@link Long#MAX_VALUE} if it does not. */
    public long expiresAtMillis() {
        return expiresAtMillis;
    }

    /** From 0 to 255. It selects the message's sequence in the {@link Backlog}. */
    public int priority() {
        return Byte.toUnsignedInt(priority);
    }

    /** Whether it was delivered before and came back. */
    public boolean redelivered() {
        return acquiredCount > 0;
    }

    /** How often that was a failure. */
    public int deliveryCount() {
        return deliveryCount;
    }

    /** Size of what a message has beside its body, in bytes. */
    int headerBytes() {
        return message.footprint() - Message.OVERHEAD_BYTES - message.bodyBytes();
    }

    /** Size of the body in bytes. */
    int bodyBytes() {
        return message.bodyBytes();
    }
}
