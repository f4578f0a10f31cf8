package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.metrics.DropCounters;
import java.util.Set;

/** Where queues run. Asked on the catalog's loop. */
public interface QueuePlacement {
    /** All run here. */
    QueuePlacement HERE = new QueuePlacement() {};

    /** Gives it the parts of the node, once, before any queue is placed. */
    default void attach(QueueContext node) {}

    /** The port of a new queue, for its whole life. */
    default QueuePort place(QueueRecord queue, QueueRegistry here) {
        return here.run(queue);
    }

    /** A queue has another leader, or other replicas. */
    default void changed(QueueRecord queue, QueueRegistry here) {}

    /** A queue is gone. */
    default void deleted(QueueRecord queue, QueueRegistry here) {
        here.discard(queue);
    }

    /** Drops what it keeps for nodes that have left the cluster. */
    default void forgetDeparted() {}

    /** Any thread. */
    default TransferLimits limits() {
        return TransferLimits.DEFAULT;
    }

    /** The state of replication. Any thread. */
    default ReplicationStatus replication() {
        return ReplicationStatus.NONE;
    }

    /** How many publishes this node has sent again after it lost a leader or a lane. Any thread. */
    default long resentPublishes() {
        return 0;
    }

    /** Where its broker and it count dropped messages. Asked once. */
    default DropCounters drops() {
        return new DropCounters();
    }

    /** The nodes from which queues that run here are reached now. Any thread. */
    default Set<NodeId> visitors() {
        return Set.of();
    }

    /**
     * Asks a node's loops to resume with a queue's leader on this node, unless they have. Any thread.
     *
     * @return false if that node's release does not know this request, so that it may never resume
     */
    default boolean requestResumption(NodeId node, QueueRecord queue) {
        return false;
    }

    /** How it stands with what is published here to queues of another node. Any thread. */
    default LinkFigures link(NodeId leaderNode) {
        return LinkFigures.NONE;
    }

    /** Describes a cut link to a node whose queues other nodes still reach; empty if there is none. Any thread. */
    default String cutLink() {
        return "";
    }

    /** Brings a direct reply, for which there is no queue, to the node where somebody waits for it, if that can be reached. On {@code from}. */
    default void reply(Loop from, NodeId node, Message reply) {}

    /** Asks a node whether somebody waits for direct replies at an address; nobody does if it cannot be reached. On {@code from}, and so is the answer. */
    default void askForReplies(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
        from.send(from, answer, false);
    }
}
