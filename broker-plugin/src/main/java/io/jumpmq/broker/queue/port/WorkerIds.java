package io.jumpmq.broker.queue.port;

/**
 * The layout of {@link Subscription#worker}. Its upper 48 bits identify the <i>worker</i>, and its lower 16 bits tell that worker's
 * channels apart. So sorted ids have each worker's channels side by side, and in the same order on all queues.
 */
public final class WorkerIds {
    private static final long CHANNEL_BITS = 0xFFFF;

    private WorkerIds() {}

    /** Combines the upper bits of a worker's hash with the lower bits of a channel's. */
    public static long of(long worker, long channel) {
        return workerOf(worker) | (channel & CHANNEL_BITS);
    }

    /** The part of an id that all consumers of one worker share. */
    public static long workerOf(long id) {
        return id & ~CHANNEL_BITS;
    }
}
