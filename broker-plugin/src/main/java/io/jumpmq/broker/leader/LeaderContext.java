package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.metrics.DropReason;

/** What the parts of one queue's leader share: the node's services, the queue, its loop and its mailbox. */
record LeaderContext(QueueContext node, QueueRecord queue, Loop loop, QueueMailbox mailbox) {
    /**
     * Whether this node may still send the queue's messages elsewhere. It asks the catalog, because the queue learns
     * later that it has been replaced, and a node that is declared down is about to be.
     */
    boolean mayAct() {
        NodeId self = node.incarnation().node();
        return !mailbox.isClosed()
                && queue.leaderNode().node().equals(self)
                && availability().isUp(self);
    }

    /** Counts messages that a purge has dropped. */
    void countPurged(int messages) {
        node.counters().drops().count(DropReason.PURGED, queue, messages);
    }

    NodeAvailability availability() {
        return node.commands().catalog().cluster().availability();
    }
}
