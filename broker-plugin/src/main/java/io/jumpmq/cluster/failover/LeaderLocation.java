package io.jumpmq.cluster.failover;

import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.LeaderPort;
import java.util.function.Supplier;

/**
 * The location of a queue's leader, according to the catalog.
 *
 * @param isHere whether the leader is on this node
 * @param leader supplies the {@link LeaderPort} through which the leader is called now, or a stand-in that answers that
 *     there is no leader. Any thread may call it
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

    /**
     * Whether the queue is replicated, which is when its leader epoch is above 0. In epoch 0 no other leader can take
     * over its log, so there is no need to wait until writes are safe.
     */
    boolean isReplicated() {
        return epoch() > 0;
    }

    /** Whether the other location is the same replica on the same node, in any incarnation of that node. */
    public boolean leadsTo(QueueSite other) {
        return site().id() == other.id() && node().equals(other.node().node());
    }

    /**
     * Whether the leader epoch began with a planned leader transfer, so that the previous leader still answers. Also
     * true for a queue that is not replicated.
     */
    boolean followsHandOver() {
        return !isReplicated() || replicas.seen() != Long.MAX_VALUE;
    }

    boolean awaitsHandOver() {
        return replicas.successor() != null;
    }
}
