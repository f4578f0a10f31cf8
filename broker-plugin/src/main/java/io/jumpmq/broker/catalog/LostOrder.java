package io.jumpmq.broker.catalog;

/**
 * An ordered ring gave up a wait, or an operator bypassed it, so the keys that one of its changes moved may have been processed out of order.
 *
 * @param ringEpoch the ring's epoch after that change
 * @param queue the name of the queue that had not drained
 * @param atMillis in milliseconds since 1970; 0 if it is unknown
 */
public record LostOrder(long ringEpoch, long queueId, String queue, Cause cause, long atMillis) {
    /** Why the wait ended. The names are stored. */
    public enum Cause {
        /** The queue settled none of its older messages within the timeout. */
        STALLED,
        UNREACHABLE,
        /** The queue itself waited in a chain that timed out. */
        CHAIN,
        /** An operator released the ring. */
        RELEASED,
        /** The queue was deleted while consumers had its deliveries. */
        DELETED,
        /** An operator moved messages out of the queue. */
        MOVED,
        /** The queue's retirement ended before its backlog had moved. */
        INTERRUPTED;

        boolean isTimeout() {
            return this == STALLED || this == UNREACHABLE || this == CHAIN;
        }
    }

    LostOrder at(long millis) {
        return new LostOrder(ringEpoch, queueId, queue, cause, millis);
    }
}
