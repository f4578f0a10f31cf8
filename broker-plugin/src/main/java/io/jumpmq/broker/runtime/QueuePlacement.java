package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.metrics.DropCounters;
import java.util.Set;

/** Decides where queues run. It is called on the catalog's loop. */
public interface QueuePlacement {
    /** Runs all queues on this node. */
    QueuePlacement HERE = new QueuePlacement() {};

    /** Passes the node's services. It is called once, before any queue is placed. */
    default void attach(QueueContext node) {}

    /** Places a new queue, and returns the {@link QueuePort} through which this node reaches it until it is deleted. */
    default QueuePort place(QueueRecord queue, QueueRegistry here) {
        return here.run(queue);
    }

    /** Called when a queue's leader or replicas have changed. */
    default void changed(QueueRecord queue, QueueRegistry here) {}

    /** A queue was deleted. */
    default void deleted(QueueRecord queue, QueueRegistry here) {
        here.discard(queue);
    }

    /** Drops the state that is kept for nodes that have left the cluster. */
    default void forgetDeparted() {}

    /** The batch sizes and flow control windows of replication. Any thread may call it. */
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

    /** Returns the counters of dropped messages, which both the broker and this object update. It is called once. */
    default DropCounters drops() {
        return new DropCounters();
    }

    /** The nodes and routers that currently have lanes to this node's queues. Any thread may call it. */
    default Set<NodeId> visitors() {
        return Set.of();
    }

    /**
     * Asks another node's loops to register their consumers and deliveries again with a queue's leader on this node,
     * unless they have done so. Any thread may call it.
     *
     * @return false if {@code node} is a router that has no lane to this node. It cannot get the request, and may never
     *     register
     */
    default boolean requestResumption(NodeId node, QueueRecord queue) {
        return false;
    }

    /**
     * How far this node's publishes to the queues of another node are from being received and flushed there. Any thread
     * may call it.
     */
    default LinkFigures link(NodeId leaderNode) {
        return LinkFigures.NONE;
    }

    /**
     * Describes a partial partition: this node's link to another node is broken, although other nodes can still reach
     * that node's queues. Empty if there is none. Any thread may call it.
     */
    default String cutLink() {
        return "";
    }

    /**
     * Describes a partition that separates this node from most of its cluster, which may be continuing without it. Empty
     * if there is none. Any thread may call it.
     */
    default String isolation() {
        return "";
    }

    /** Sends a direct reply-to message to the requester's node, if that node is reachable. Call it on {@code from}. */
    default void reply(Loop from, NodeId node, Message reply) {}

    /**
     * Asks a node whether a reply address is open. The answer is false if that node is unreachable. The call and the
     * answer run on {@code from}.
     */
    default void askForReplies(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
        from.send(from, answer, false);
    }

    /** Takes a worker's request to the node that its receipt names. The call and the answer run on {@code from}. */
    default void request(Loop from, Receipts.Request request, Receiver<RequestResult> done) {
        done.receive(RequestResult.NODE_UNREACHABLE);
    }
}
