package io.jumpmq.broker.heap;

/** How much of the heap is taken by objects, which means all that is live except the messages that can page out. */
public enum HeapLevel {
    NORMAL(0),
    /** The node warns. */
    HIGH(65),
    /** The node refuses new objects, except for the few that a worker or an operator needs. */
    FULL(84),
    /** The node refuses those too. */
    EXHAUSTED(89);

    private final int percent;

    HeapLevel(int percent) {
        this.percent = percent;
    }

    /** The bytes of objects at which this level begins. */
    public long bytes(long heapBytes) {
        return heapBytes / 100 * percent;
    }

    static HeapLevel of(long objectBytes, long heapBytes) {
        HeapLevel reached = NORMAL;
        for (HeapLevel level : values()) {
            if (objectBytes >= level.bytes(heapBytes)) {
                reached = level;
            }
        }
        return reached;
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
