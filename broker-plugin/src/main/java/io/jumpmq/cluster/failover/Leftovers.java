package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;

/**
 * The consumers and deliveries that a leader still records for an event loop, although the loop's {@link Attachment} to
 * that leader has ended.
 *
 * @param detaches whether {@link #release} also tells the leader that the loop has left. A remote leader then requeues
 *     any other deliveries that it has recorded for the loop
 */
record Leftovers(Attachment leader, List<Long> consumers, List<Delivery> deliveries, boolean detaches) {
    /** Whether the catalog has moved the replicated queue to another leader. */
    boolean isAtReplacedLeader(LeaderLocation current) {
        return current.isReplicated() && !current.leadsTo(leader.route.site());
    }

    /**
     * Closes the consumers and requeues the deliveries, so that the leader and the lane to it keep no state for them.
     */
    void release(Loop loop) {
        if (!consumers.isEmpty()) {
            leader.port.close(loop, consumers, List.of(), ConsumerExit.INTERRUPTED, closed -> {});
        }
        if (!deliveries.isEmpty()) {
            leader.port.settle(loop, Settlement.RELEASE, deliveries);
        }
        if (detaches) {
            leader.port.detach(loop);
        }
    }
}
