package io.jumpmq.cluster.failover;

import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.LeaderPort;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Where the catalog puts a queue's leader.
 *
 * @param replicas null if the queue has no replica set, and so no failover
 * @param isHere whether the leader is on this node
 * @param leader its port now, or one that answers that there is no leader. Any thread
 */
public record Route(QueueSite site, @Nullable ReplicaSet replicas, boolean isHere, Supplier<LeaderPort> leader) {
    LeaderPort port() {
        return leader.get();
    }

    NodeId node() {
        return site.node().node();
    }

    long epoch() {
        return replicas == null ? 0 : replicas.epoch();
    }

    /** Whether both name the same replica, in whichever incarnation of its node. */
    public boolean leadsTo(QueueSite other) {
        return site.id() == other.id() && node().equals(other.node().node());
    }

    /** Whether the epoch began with a hand-over, so that the previous leader still answers. */
    boolean followsHandOver() {
        return replicas != null && replicas.seen() != Long.MAX_VALUE;
    }

    boolean awaitsHandOver() {
        return replicas != null && replicas.successor() != null;
    }
}
