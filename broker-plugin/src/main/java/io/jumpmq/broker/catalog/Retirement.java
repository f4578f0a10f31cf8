package io.jumpmq.broker.catalog;

import io.jumpmq.value.FieldTable;
import java.util.List;

/**
 * The retirement of a queue: it has left a ring, and its leader moves its messages to their keys' new queues. Until the
 * queue is empty, its former keys take a <i>detour</i> through it, so that no newer message overtakes the backlog. A
 * {@linkplain #isFinished finished} retirement stays in the catalog, so that messages which reach the queue later are
 * noticed.
 *
 * @param ringEpoch the ring's epoch after the queue left
 * @param epoch publishes on the detour carry this {@linkplain QueueRecord#epoch queue epoch}. The queue refuses them
 *     once its own epoch is higher
 * @param bucketCount the number of buckets that the ring had before the queue left; {@value #FINISHED} once the
 *     retirement has finished
 * @param buckets the buckets that the queue owned, ascending; empty if there is no detour
 * @param binds clients' requests to bind the queue to this ring again, the oldest first. They take effect when the
 *     retirement ends
 */
public record Retirement(
        String exchange,
        String queue,
        long queueId,
        long ringEpoch,
        long epoch,
        int bucketCount,
        List<Integer> buckets,
        List<DeferredBind> binds) {
    private static final int FINISHED = -1;

    /** The key and the arguments of a binding that does not exist yet. */
    public record DeferredBind(String key, FieldTable arguments) {}

    public Retirement {
        buckets = List.copyOf(buckets);
        binds = List.copyOf(binds);
    }

    public boolean hasDetour() {
        return !buckets.isEmpty();
    }

    /** Whether the backlog has moved, and the queue has not been bound since. */
    public boolean isFinished() {
        return bucketCount == FINISHED;
    }

    Retirement finished() {
        return new Retirement(exchange, queue, queueId, ringEpoch, epoch, FINISHED, List.of(), List.of());
    }

    Retirement withEpoch(long next) {
        return new Retirement(exchange, queue, queueId, ringEpoch, next, bucketCount, buckets, binds);
    }

    Retirement withoutDetour() {
        return new Retirement(exchange, queue, queueId, ringEpoch, epoch, 0, List.of(), binds);
    }

    Retirement withBinds(List<DeferredBind> next) {
        return new Retirement(exchange, queue, queueId, ringEpoch, epoch, bucketCount, buckets, next);
    }

    /**
     * Returns a copy without the deferred binds. The queue's leader compares such copies to detect a new phase, so that
     * a client's bind or unbind does not make it restart the current one.
     */
    public Retirement withoutBinds() {
        return withBinds(List.of());
    }
}
