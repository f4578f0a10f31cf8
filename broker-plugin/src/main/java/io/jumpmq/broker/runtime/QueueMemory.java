package io.jumpmq.broker.runtime;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.MessageQueue;

/** One queue's account with the node's {@link MemoryBudget}, which pages the queue out. On the queue's loop. */
final class QueueMemory {
    private static final long STEP_BYTES = 64 << 10;

    private final MemoryBudget budget;
    private final Runnable onRelease;

    /** What the budget counts for this queue. */
    private long reportedBytes;

    private long idBytes;

    /** @param onRelease called on any thread when a refused reservation may succeed */
    QueueMemory(MemoryBudget budget, Runnable onRelease) {
        this.budget = budget;
        this.onRelease = onRelease;
    }

    /** See {@link MemoryBudget#reserve}. */
    boolean reserve(long bytes, long outstandingBytes) {
        boolean isGranted = budget.reserve(bytes, outstandingBytes, onRelease);
        reportedBytes += isGranted ? bytes : 0;
        return isGranted;
    }

    /** See {@code QueueOutput.holdIds}. */
    long holdIds(long bytes) {
        long before = idBytes;
        idBytes = bytes;
        return budget.resizeIds(before, bytes);
    }

    /** The queue has been deleted or abandoned. */
    void close() {
        budget.cancel(onRelease);
    }

    /** Called after each piece of the queue's work. */
    void update(MessageQueue queue) {
        boolean isAlarmed =
                queue.takeMayPageOut() && budget.isSpent(); // The alarm has paged out only what was ready then.
        long keep = isAlarmed ? 0 : budget.keepBytes();
        if (isAlarmed || queue.statistics().heldFootprint() > keep) {
            queue.pageOut(keep);
        }
        long footprint = queue.statistics().footprint();
        long change = footprint - reportedBytes;
        if (Math.abs(change) >= STEP_BYTES || (footprint == 0 && change != 0)) {
            reportedBytes = footprint;
            budget.add(change);
        }
    }
}
