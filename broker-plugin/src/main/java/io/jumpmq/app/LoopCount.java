package io.jumpmq.app;

/**
 * The default number of event loops. Each loop has its own buffers, lanes and state for the queues that it uses, so a
 * small heap limits it. A container without a CPU limit sees all cores of its host.
 */
final class LoopCount {
    private static final long HEAP_BYTES_PER_LOOP = 128L << 20;

    /** The heap never limits the number to less than this. */
    private static final int MIN_LIMIT = 2;

    private LoopCount() {}

    static int of(int cores, long heapBytes) {
        // Rounded up, because some collectors report a little less than the configured heap.
        long limit = (heapBytes - 1) / HEAP_BYTES_PER_LOOP + 1;
        return (int) Math.min(cores, Math.max(MIN_LIMIT, limit));
    }
}
