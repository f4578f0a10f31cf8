package io.jumpmq.cluster.failover;

import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.LeaderPort;
import java.util.function.Supplier;

/**
 * Where the catalog puts a queue's leader.
 *
 * @param isHere whether the leader is on this node
 * @param leader its port now, or one that answers that there is no leader. Any thread
 */
public record LeaderLocation(ReplicaSet replicas, boolean isHere, Supplier<LeaderPort> leader) {
    public QueueSite site() {
        return replicas.site();
    }

    public LeaderPort port() {
        return leader.get();
    }

    NodeId node() {
        return replicas.leader().node();
    }

    long epoch() {
        return replicas.epoch();
    }

    /** False in epoch 0: no other leader can take over the log, so nothing is gained by waiting until it is safe. */
    boolean isReplicated() {
        return epoch() > 0;
    }

    /** Whether both name the same replica, in whichever incarnation of its node. */
    public boolean leadsTo(QueueSite other) {
        return site().id() == other.id() && node().equals(other.node().node());
    }

    /** Whether the epoch began with a hand-over, so that the previous leader still answers. */
    boolean followsHandOver() {
        return !isReplicated() || replicas.seen() != Long.MAX_VALUE;
    }

    boolean awaitsHandOver() {
        return replicas.successor() != null;
    }
}
