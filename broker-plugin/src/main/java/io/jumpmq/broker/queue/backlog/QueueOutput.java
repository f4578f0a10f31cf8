package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.SharedBody;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.metrics.QueueEvent;
import org.jspecify.annotations.Nullable;

/**
 * What a {@code MessageQueue} needs from its broker. The methods are called on the queue's loop in the middle of the
 * queue's work, so they must not call back into the queue.
 *
 * <p>As a {@link ForwardOutput} it receives the dead letters. The log keeps each original until its dead letter is
 * safe.
 */
public interface QueueOutput extends ForwardOutput {
    /**
     * The delivery limit of a quorum queue for which neither an argument nor a policy sets one; {@link
     * Integer#MAX_VALUE}: none.
     */
    default int defaultDeliveryLimit() {
        return Integer.MAX_VALUE;
    }

    /**
     * Whether the queue is replicated. If so, another leader may already have replaced this one without its knowledge.
     */
    default boolean isReplicated() {
        return false;
    }

    /** Counts a dead message, whether it is dead-lettered or dropped. */
    default void died(DeathReason reason) {}

    /** The queue has discarded a message without dead-lettering it or refusing it to its publisher. */
    default void dropped(DeathReason reason) {}

    /** The deduplication window has discarded a message. */
    default void discardedDuplicate() {}

    /** The queue has passed from one single active consumer to another, because its ring spreads them. */
    default void handedOver() {}

    /** A value that changes when a ring moves keys to the queue; see {@code KeyGains.versionOf}. */
    default long keysVersion() {
        return 0;
    }

    /**
     * Reserves memory for loading paged-out messages. If that is refused, {@code MessageQueue.tick} is called once
     * memory has been released.
     *
     * @param outstandingBytes the memory that the queue cannot page out, such as unsettled deliveries, plus the size of
     *     the next message. It is 0 if the loaded messages cannot pile up as unsettled deliveries
     */
    default boolean reserve(long bytes, long outstandingBytes) {
        return true;
    }

    /** How many bytes of ready messages the queue may keep in memory now. More would be paged out again. */
    default long keepBytes() {
        return Long.MAX_VALUE;
    }

    /**
     * The output for due messages; null unless the queue holds the messages of a delayed exchange. It is called once,
     * when the queue is created.
     */
    default @Nullable DelayOutput delays() {
        return null;
    }

    /** Converts the times in the queue's log. It is called once, when the queue is created. */
    default StoredTimes storedTimes() {
        return new StoredTimes();
    }

    /** The limits on the queue's internal structures. They must not change while the queue exists. */
    default Capacities capacities() {
        return Capacities.DEFAULT;
    }

    /** Reports an event for the operator's log. */
    default void report(QueueEvent event) {}

    /** Reports the memory that the deduplication window takes, and returns how much it may take. */
    default long holdIds(long bytes) {
        return Long.MAX_VALUE;
    }

    /** Reports how much of the queue's memory its parked and failing keys take. */
    default void holdKeys(long bytes) {}

    /** Reports that a {@link SharedBody} has begun or ceased to count; see {@link SharedBody.Account#add}. */
    default void addShared(long bytes, long forDeliveries) {}

    /** Whether the node has memory for another parked key of this queue. */
    default boolean hasKeyMemory() {
        return true;
    }

    /** Asks for a {@link MessageQueue#tick} soon. */
    default void wake() {}

    /**
     * Reports that the queue has become unused and should be deleted. It is called once each time that this happens,
     * and the queue keeps working until it is deleted.
     */
    void unused(UnusedReason reason);
}
