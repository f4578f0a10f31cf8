package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.settings.QueueSettings;
import org.jspecify.annotations.Nullable;

/**
 * Decides which message leaves a {@code Backlog} next, and for which consumer. It also drops messages that have expired
 * or exceed the length limit, and loads paged-out ones.
 */
public interface Feed {
    void adopt(QueueSettings settings, long nowMillis);

    QueueLimits limits();

    /** Drops the oldest messages while the queue is over its length limit. */
    void dropOverflow();

    /**
     * Drops expired messages from the head. An expired message further back is dropped only when it reaches the head.
     * Paged-out messages are not loaded for this while dead letters wait, because the log is read faster than dead
     * letters are written.
     */
    void dropExpired(long nowMillis);

    /** The next time at which it has work, or {@link Long#MAX_VALUE}. */
    long nextDeadline();

    /** The consumer to which a new message passes straight through; null if it has to wait. */
    @Nullable QueueConsumer passThrough(QueueEntry entry);

    /**
     * The consumer that can take a relayed message now, ahead of the backlog and despite the gate; null if none can.
     */
    @Nullable QueueConsumer receiverOfRelayed(QueueEntry entry, long nowMillis);

    /** Delivers messages until no consumer can take another. */
    void deliver(Deliveries deliveries, long nowMillis);

    /**
     * Loads paged-out messages and delivers as needed, after messages were appended, fetched or dropped, or the
     * settings have changed.
     */
    void followUp(Deliveries deliveries, long nowMillis);

    /** Removes the message for a get; null if there is none in memory that may leave now. */
    @Nullable QueueEntry fetch(Recipient recipient, long nowMillis);

    /** Whether a get must wait because the next message is paged out; see {@code MessageQueue.awaitsLoad}. */
    boolean awaitsLoad(boolean accumulates, long nowMillis);

    /** Whether a load is in flight that a get waits for. */
    boolean isLoading();

    /**
     * Whether a load is in flight that reads a message for this consumer. It is also true while the
     * consumer waits for more values of the {@code x-assignment} header to be reserved.
     */
    boolean isLoadingFor(QueueConsumer consumer);

    /**
     * Returns the delivery with the header {@code x-assignment} added, and in an elastic queue {@code x-bucket}, if its
     * consumer has asked for them. The consumer is null for a get.
     */
    default Delivery labelled(Delivery delivery, @Nullable QueueConsumer consumer) {
        return delivery;
    }

    /** Removes what {@link #labelled} has added. */
    default MessageHeader unlabelled(MessageHeader header) {
        return header;
    }

    // Only an elastic queue needs the remaining methods, because it tracks each bucket's holder, and saves the buckets'
    // owners for the next leader.

    /** A consumer receives a message, or a get does, for which the consumer is null. */
    default void handedOut(QueueEntry entry, @Nullable QueueConsumer consumer) {}

    /**
     * A message has become an unsettled delivery. The consumer is null if the delivery counts against no prefetch
     * limit.
     */
    default void held(QueueEntry entry, @Nullable QueueConsumer consumer) {}

    /**
     * Notes that a delivery is acknowledged. The entry still refers to its consumer, and a call of {@link #settled}
     * follows.
     */
    default void acknowledged(QueueEntry entry, long nowMillis) {}

    /**
     * Notes that a client has finished a message, but its settlement is deferred. The entry still refers to its consumer.
     */
    default void finished(QueueEntry entry, long nowMillis) {}

    /** As {@link #acknowledged}, for a delivery that its consumer has failed to process, and that is requeued. */
    default void failed(QueueEntry entry, long nowMillis) {}

    /** A message is handed out, and needs no acknowledgement. The consumer is null for a get. */
    default void sent(QueueEntry entry, @Nullable QueueConsumer consumer) {}

    default void settled(QueueEntry entry) {}

    /**
     * Keeps a bucket with a consumer that claims a message which the queue no longer has; see {@link
     * Claimable#holdBucket}.
     */
    default int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer) {
        return Resumed.GONE;
    }

    /** As {@link Claimable#keep}, for a delivery whose attempt number came from {@link #holdBucket}. */
    default int keepBucket(Delivery delivery) {
        return Resumed.REFUSED;
    }

    /** Settles a delivery whose attempt number came from {@link #holdBucket}. Ignores any other delivery. */
    default void releaseBucket(Delivery delivery) {}

    /** Restores the table of the buckets' owners that an earlier leader has saved. */
    default void restoreTable(byte[] table) {}

    /** Saves the table of the buckets' owners now, because the queue is stopping. */
    default void saveTable() {}

    /** Called when the queue is deleted, or stops on this node. */
    default void close() {}
}
