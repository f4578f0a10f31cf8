package io.jumpmq.broker.catalog;

import java.util.List;

/**
 * A queue has lost keys in a change of an ordered ring, and has yet to settle its messages from before that change.
 * Until then, the queues that gained those keys deliver nothing from after the change.
 *
 * @param ringEpoch the ring's epoch after the change, for operators
 * @param epoch the change's number among those of all ordered rings of the virtual host
 * @param queue the name of the queue, which may be deleted
 * @param gaining the ids of the queues that wait; none if the change emptied the ring
 */
public record RingWait(String exchange, long ringEpoch, long epoch, long queueId, String queue, List<Long> gaining) {
    /** False if the change emptied the ring. */
    public boolean isAwaited() {
        return !gaining.isEmpty();
    }
}
