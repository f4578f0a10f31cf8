package io.jumpmq.broker.heap;

/** How much of the heap is taken by objects, which means all that is live except the messages that can page out. */
public enum HeapLevel {
    NORMAL(0),
    /** The node warns. */
    HIGH(65),
    /** The node refuses lasting objects, such as queues and bindings. */
    FULL(82),
    /** The node also refuses connections, channels and consumers. */
    EXHAUSTED(91);

    private final int percent;

    HeapLevel(int percent) {
        this.percent = percent;
    }

    /** The bytes of objects at which this level begins. */
    public long bytes(long heapBytes) {
        return heapBytes / 100 * percent;
    }

    /** How much of the reserve for a failover counts towards this level. A reserve never keeps a worker out. */
    long countedOf(long failoverBytes) {
        return this == EXHAUSTED ? 0 : failoverBytes;
    }

    public boolean isAtLeast(HeapLevel other) {
        return compareTo(other) >= 0;
    }

    /** The next higher level; the highest one returns itself. */
    HeapLevel next() {
        return switch (this) {
            case NORMAL -> HIGH;
            case HIGH -> FULL;
            case FULL, EXHAUSTED -> EXHAUSTED;
        };
    }
}
