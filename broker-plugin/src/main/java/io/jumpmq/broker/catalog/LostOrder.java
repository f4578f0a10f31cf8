package io.jumpmq.broker.catalog;

/**
 * Records a possible loss of order: a change of an ordered ring moved keys to other queues, and the ring wait that
 * protected their order was abandoned, or an operator bypassed it.
 *
 * @param ringEpoch the ring's epoch after that change
 * @param queue the name of the queue that still had older messages of those keys
 * @param atMillis in milliseconds since 1970; 0 if it is unknown
 */
public record LostOrder(long ringEpoch, long queueId, String queue, Cause cause, long atMillis) {
    /** Why the wait ended. The names are stored. */
    public enum Cause {
        /** The queue settled none of its older messages within the timeout. */
        STALLED,
        UNREACHABLE,
        /** The queue was itself waiting, directly or through other queues, for a queue whose ring wait timed out. */
        CHAIN,
        /** An operator ended all waits of the ring. */
        RELEASED,
        /** The queue was deleted while it had unacknowledged deliveries. */
        DELETED,
        /** An operator moved messages out of the queue while other queues waited for them. */
        MOVED,
        /** The queue's retirement ended before its backlog had moved. */
        INTERRUPTED,
        /** The wait would have exceeded a limit, such as that of a queue's unfinished waits. */
        LIMIT;

        boolean isTimeout() {
            return this == STALLED || this == UNREACHABLE || this == CHAIN;
        }
    }

    LostOrder at(long millis) {
        return new LostOrder(ringEpoch, queueId, queue, cause, millis);
    }
}
