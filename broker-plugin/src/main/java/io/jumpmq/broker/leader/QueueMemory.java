package io.jumpmq.broker.leader;

import io.jumpmq.broker.flow.LoopMemory;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.delivery.DeliveryMemory;

/**
 * Reports one queue's memory to its {@link LoopMemory}, and pages the queue out when the node's {@link MemoryBudget} is
 * short. It runs on the queue's loop.
 */
final class QueueMemory {
    /** The queue takes the locks of the budget's waiting lists only for at least this much memory. */
    private static final long STEP_BYTES = 64 << 10;

    private final LoopMemory loopMemory;
    private final MemoryBudget budget;
    private final Runnable onRelease;

    private final Runnable onShortage = this::onShortage;

    // The bytes that the loop counts for this queue. The first field is for unsettled deliveries and messages that
    // are being loaded, and the second for everything else.
    private long deliveryBytes;
    private long otherBytes;

    // The same two, at the time when the queue last checked whether to throttle its consumers.
    private long checkedDeliveryBytes;
    private long checkedOtherBytes;

    /**
     * Whether the queue has asked the budget to wake it when the bodies of unsettled deliveries must be released from
     * memory.
     */
    private volatile boolean awaitsShortage;

    private long idBytes;
    private long keyBytes;

    /** @param onRelease schedules a tick of the queue; called on any thread when a refused reservation may succeed */
    QueueMemory(LoopMemory loopMemory, Runnable onRelease) {
        this.loopMemory = loopMemory;
        this.budget = loopMemory.budget();
        this.onRelease = onRelease;
    }

    /** See {@link MemoryBudget#reserve}. */
    boolean reserve(long bytes, long outstandingBytes) {
        boolean isGranted = loopMemory.reserve(bytes, outstandingBytes, onRelease);
        deliveryBytes += isGranted ? bytes : 0;
        checkedDeliveryBytes += isGranted ? bytes : 0;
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
        // When a memory alarm starts, only the messages that are ready at that time are paged out. Messages that
        // arrive, are requeued or die during the alarm are paged out here.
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
        // Each shared body reports itself, once for all its queues.
        report(
                deliveries.footprint() - deliveries.sharedBytes(),
                queue.statistics().footprint() - queue.sharedBytes());
        if (takeStep() || deliveries.isThrottled()) {
            throttle(deliveries);
        }
    }

    private void report(long forDeliveries, long footprint) {
        long others = footprint - forDeliveries;
        loopMemory.add(others - otherBytes, forDeliveries - deliveryBytes);
        otherBytes = others;
        deliveryBytes = forDeliveries;
    }

    /** Whether the queue's memory has changed by a step since this method last returned true. */
    private boolean takeStep() {
        if (Math.abs(deliveryBytes - checkedDeliveryBytes) + Math.abs(otherBytes - checkedOtherBytes) < STEP_BYTES) {
            return false;
        }
        checkedDeliveryBytes = deliveryBytes;
        checkedOtherBytes = otherBytes;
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
