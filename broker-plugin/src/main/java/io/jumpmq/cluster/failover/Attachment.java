package io.jumpmq.cluster.failover;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.LeaderPort;

/**
 * One loop's use of one leader, from a resumption to the next. An answer that belongs to an earlier attachment is ignored.
 *
 * <pre>
 * DIRECT -> ENROLLING -> OPEN -> DRAINING -> ENDED
 *           RESUMING  -> OPEN
 * OPEN   -> REFRESHING -> OPEN
 * DIRECT -> DRAINING  the queue has already moved
 * any    -> ENDED     the lane broke, the leader failed, or the wait timed out
 * </pre>
 */
final class Attachment {
    enum Phase {
        /** The queue has no replica set: work passes through, and failures reach the client. */
        DIRECT,
        /** The queue has got a replica set. Its leader keeps the consumers, and has yet to accept numbered publishes. */
        ENROLLING,
        /** The resumption is in flight. */
        RESUMING,
        OPEN,
        /** The leader has been asked for its position, which the next publish needs. */
        REFRESHING,

        /** The leader has resigned; its last confirms and deliveries may be in flight. */
        DRAINING,
        ENDED
    }

    final LeaderPort port;
    final NodeId node;
    Phase phase;

    /** Whether the leader is known to take no more work. */
    boolean hasResigned;

    /** Whether the leader has answered a request that was sent after its resignation. */
    boolean isDrained;

    Attachment(Route route, Phase phase) {
        this.port = route.port();
        this.node = route.node();
        this.phase = phase;
    }

    /** Whether publishes, requests and new subscriptions may be sent. */
    boolean takesWork() {
        return phase == Phase.OPEN || phase == Phase.DIRECT;
    }

    /** Whether credit and settlements may be sent. */
    boolean servesConsumers() {
        return takesWork() || phase == Phase.ENROLLING || phase == Phase.REFRESHING;
    }

    /** Whether the leader knows this loop's consumers and deliveries. */
    boolean hasConsumers() {
        return servesConsumers() || phase == Phase.DRAINING;
    }

    boolean hasEnded() {
        return phase == Phase.ENDED;
    }
}
