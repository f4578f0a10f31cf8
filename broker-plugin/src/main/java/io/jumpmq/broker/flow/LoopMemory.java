package io.jumpmq.broker.flow;

/**
 * Sums the memory of one event loop's queues, and reports the sum to the {@link MemoryBudget} in steps. So a single
 * message updates no shared counter, and the budget is off by less than one step for each loop, however many queues
 * there are. Only the loop's thread may use it.
 */
public final class LoopMemory {
    static final long STEP_BYTES = 64 << 10;

    private final MemoryBudget budget;

    /** All that the loop's queues hold, whether it has been reported or not. */
    private long heldBytes;

    // The changes that the budget does not know yet, in its two parts.
    private long otherChange;
    private long deliveryChange;

    public LoopMemory(MemoryBudget budget) {
        this.budget = budget;
    }

    public MemoryBudget budget() {
        return budget;
    }

    /**
     * As {@link MemoryBudget#add(long, long)}. Less than a step is reported only if the queues hold nothing any more, or
     * if memory was released during an alarm, which that may end.
     */
    public void add(long bytes, long forDeliveries) {
        heldBytes += bytes + forDeliveries;
        otherChange += bytes;
        deliveryChange += forDeliveries;
        long change = Math.abs(otherChange) + Math.abs(deliveryChange);
        if (change >= STEP_BYTES || (change > 0 && (heldBytes == 0 || (otherChange < 0 && budget.isSpent())))) {
            report();
        }
    }

    private void report() {
        long bytes = otherChange;
        long forDeliveries = deliveryChange;
        otherChange = 0;
        deliveryChange = 0;
        budget.add(bytes, forDeliveries);
    }

    /** As {@link MemoryBudget#reserve}. {@link #add} releases the memory. */
    public boolean reserve(long bytes, long outstandingBytes, Runnable waiter) {
        boolean isGranted = budget.reserve(bytes, outstandingBytes, waiter);
        heldBytes += isGranted ? bytes : 0;
        return isGranted;
    }
}
