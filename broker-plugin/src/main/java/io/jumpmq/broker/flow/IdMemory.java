package io.jumpmq.broker.flow;

/**
 * The part of a {@link MemoryBudget} that deduplication windows take. Ids cannot be paged out, so all queues together
 * get at most half of the budget. A queue may use what the others leave, and can always claim an equal share. Any
 * thread may use this class.
 */
final class IdMemory {
    private long limitBytes;
    private int queues;
    private volatile long heldBytes;

    /**
     * Raises the limit for ids to half of a new memory budget. The limit is never lowered: operators lower the budget
     * to pause publishers, and the messages that these resend later must still be deduplicated.
     */
    synchronized void follow(long budgetBytes) {
        limitBytes = Math.max(limitBytes, budgetBytes / 2);
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Notes that a queue's ids have changed their size, and returns how much they may take. */
    synchronized long resize(long fromBytes, long toBytes) {
        queues += Long.signum(toBytes) - Long.signum(fromBytes);
        long othersBytes = heldBytes - fromBytes;
        heldBytes = othersBytes + toBytes;
        return Math.max(limitBytes / Math.max(1, queues), limitBytes - othersBytes);
    }
}
