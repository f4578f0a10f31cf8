package io.jumpmq.broker.flow;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The part of a {@link MemoryBudget} that the parked and failing keys of elastic queues take, with their tenants' lines. They cannot be paged out, and
 * may stay for hours, so they must not raise the memory alarm, which would block the publishers of all queues. Any thread
 * may use this class.
 */
public final class KeyMemory {
    /** Keys and deduplication ids together may take this share of the budget. */
    private static final double SHARE = 0.8;

    /** A queue may always use the limit divided by this, so that another queue's keys do not stop it. */
    private static final int GUARANTEED_DIVISOR = 128;

    private final IdMemory ids;
    private final AtomicLong heldBytes = new AtomicLong();
    private final AtomicLong limitBytes = new AtomicLong();

    KeyMemory(IdMemory ids) {
        this.ids = ids;
    }

    /** Raises the limit with the budget. It never falls, because operators lower the budget only to pause publishers. */
    void follow(long budgetBytes) {
        limitBytes.accumulateAndGet((long) (SHARE * budgetBytes), Math::max);
    }

    long heldBytes() {
        return heldBytes.get();
    }

    /** A negative amount releases memory. */
    public void add(long bytes) {
        heldBytes.addAndGet(bytes);
    }

    /** Whether a queue whose keys take this much may park another. */
    public boolean hasRoom(long ownBytes) {
        long limit = limitBytes.get();
        return ownBytes <= limit / GUARANTEED_DIVISOR || heldBytes.get() + ids.heldBytes() < limit;
    }
}
