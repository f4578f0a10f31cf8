package io.jumpmq.broker.catalog;

import java.util.List;

/**
 * A ring wait: a queue has lost keys in a change of an ordered ring, and has yet to settle its messages from before
 * that change. Until then, the queues that gained those keys deliver none of their newer messages.
 *
 * @param ringEpoch the ring's epoch after the change, for display to operators; {@value #RING_DELETED} once the ring is
 *     deleted, because a new ring of the same name counts its epochs anew
 * @param epoch the change's sequence number, counted over all ordered rings of the virtual host
 * @param queue the name of the queue that lost the keys; it may have been deleted
 * @param gaining the ids of the queues that wait; none if the change emptied the ring
 */
public record RingWait(String exchange, long ringEpoch, long epoch, long queueId, String queue, List<Long> gaining) {
    static final long RING_DELETED = 0;

    /** Returns this wait as it continues after its ring is deleted. */
    public RingWait withoutRing() {
        return new RingWait(exchange, RING_DELETED, epoch, queueId, queue, gaining);
    }

    /** Whether the ring that began this wait still exists. */
    public boolean hasRing() {
        return ringEpoch != RING_DELETED;
    }

    /** Whether any queue waits. None does if the change emptied the ring. */
    public boolean isAwaited() {
        return !gaining.isEmpty();
    }
}
