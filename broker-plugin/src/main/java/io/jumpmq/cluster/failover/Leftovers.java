package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;

/**
 * The consumers and deliveries that a leader still records for a loop whose attachment to it has ended.
 *
 * @param detaches whether the leader's port must also be detached, which makes a remote leader release the rest
 */
record Leftovers(Attachment leader, List<Long> consumers, List<Delivery> deliveries, boolean detaches) {
    /** Whether the catalog has moved the replicated queue to another leader. */
    boolean isAtReplacedLeader(LeaderLocation current) {
        return current.isReplicated() && !current.leadsTo(leader.route.site());
    }

    /** Closes the consumers and releases the deliveries, so that the leader and the lane to it free them. */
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
