package io.jumpmq.broker.leader;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.delivery.DeliveryMemory;

/**
 * Reports one queue's memory to the node's {@link MemoryBudget}, and pages the queue out when memory is short. It runs
 * on the queue's loop.
 */
final class QueueMemory {
    private static final long STEP_BYTES = 64 << 10;

    private final MemoryBudget budget;
    private final Runnable onRelease;

    private final Runnable onShortage = this::onShortage;

    // The bytes that the budget counts for this queue. The first field is for unsettled deliveries and messages that
    // are being loaded, and the second for everything else.
    private long deliveryBytes;
    private long otherBytes;

    /**
     * Whether the queue has asked the budget to wake it when the bodies of unsettled deliveries must be released from
     * memory.
     */
    private volatile boolean awaitsShortage;

    private long idBytes;
    private long keyBytes;

    /** @param onRelease schedules a tick of the queue; called on any thread when a refused reservation may succeed */
    QueueMemory(MemoryBudget budget, Runnable onRelease) {
        this.budget = budget;
        this.onRelease = onRelease;
    }

    /** See {@link MemoryBudget#reserve}. */
    boolean reserve(long bytes, long outstandingBytes) {
        boolean isGranted = budget.reserve(bytes, outstandingBytes, onRelease);
        deliveryBytes += isGranted ? bytes : 0;
        return isGranted;
    }

    /** Reports the memory that the deduplication window takes, and returns how much it may take. */
    long holdIds(long bytes) {
        long before = idBytes;
        idBytes = bytes;
        return budget.resizeIds(before, bytes);
    }

    /** Reports the memory of parked and failing keys, which is also part of the queue's footprint. */
    void holdKeys(long bytes) {
        budget.keys().add(bytes - keyBytes);
        keyBytes = bytes;
    }

    boolean hasKeyMemory() {
        return budget.keys().hasRoom(keyBytes);
    }

    /** Cancels the queue's waits for the budget, after the queue was deleted or abandoned. */
    void close() {
        budget.cancel(onRelease);
        budget.deliveryShortages().cancel(onShortage);
    }

    private void onShortage() {
        awaitsShortage = false;
        onRelease.run();
    }

    /**
     * Pages out messages and releases bodies as the budget requires, and reports the queue's memory. It is called after
     * each piece of the queue's work.
     */
    void update(MessageQueue queue) {
        // When a memory alarm starts, only the messages that are ready at that time are paged out. Messages that are
        // requeued or die during the alarm are paged out here.
        boolean isAlarmed = queue.takeMayPageOut() && budget.isSpent();
        long keep = isAlarmed ? 0 : budget.keepBytes();
        if (isAlarmed || queue.statistics().pageableBytes() > keep) {
            queue.pageOut(keep);
        }
        DeliveryMemory deliveries = queue.deliveryMemory();
        if (!awaitsShortage && deliveries.footprint() >= STEP_BYTES && !budget.isShortForDeliveries()) {
            awaitsShortage = true;
            budget.deliveryShortages().await(onShortage);
        }
        deliveries.setReleasesBodies(budget.isShortForDeliveries());
        if (report(deliveries.footprint(), queue.statistics().footprint()) || deliveries.isThrottled()) {
            throttle(deliveries);
        }
    }

    /** Reports the queue's memory to the budget if it has changed enough, and returns whether it did. */
    private boolean report(long forDeliveries, long footprint) {
        long deliveryChange = forDeliveries - deliveryBytes;
        long otherChange = footprint - forDeliveries - otherBytes;
        long change = Math.abs(deliveryChange) + Math.abs(otherChange);
        if (change < STEP_BYTES && (footprint != 0 || change == 0)) {
            return false;
        }
        deliveryBytes += deliveryChange;
        otherBytes += otherChange;
        budget.add(otherChange, deliveryChange);
        return true;
    }

    /**
     * Throttles the consumers to one unsettled delivery each while the budget would refuse this queue memory for
     * loading messages. That applies even if their next messages are already in memory.
     */
    private void throttle(DeliveryMemory deliveries) {
        boolean wasThrottled = deliveries.isThrottled();
        deliveries.setThrottled(!budget.reserve(0, deliveries.footprint(), onRelease));
        if (wasThrottled && !deliveries.isThrottled()) {
            onRelease.run();
        }
    }
}
