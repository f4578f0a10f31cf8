package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes the catalog changes for moving a queue to another node in a cluster that has not enabled replication yet.
 * Afterwards, {@link ReplicaOperations} starts moves instead.
 */
final class QueueMoves {
    private final Catalog catalog;

    QueueMoves(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Starts to move a queue. Nothing changes if the queue is on that node or already moving there. */
    List<Change> begin(QueueRecord queue, NodeId to) {
        catalog.cluster().requireMember(to);
        if (queue.leaderNode().node().equals(to)) {
            return List.of();
        }
        Incarnation home = catalog.incarnation(to);
        if (home == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "node " + to + " has never started");
        }
        requireMovable(queue);
        QueueSite site = new QueueSite(home, catalog.highestQueueId() + 1);
        return List.of(placed(queue, site, QueueMove.begun(queue.site())));
    }

    private void requireMovable(QueueRecord queue) {
        if (queue.isExclusive()) {
            throw refused(queue + " is exclusive: it stays on the node of its connection");
        } else if (queue.move() != null) {
            throw refused(queue + " is already being moved: wait until that move has finished");
        }
    }

    private static AmqpException refused(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, why);
    }

    /** Records that a node has completed a step. A report about an earlier move is ignored. */
    List<Change> step(QueueRecord queue, Command.StepMove command) {
        QueueMove move = queue.move();
        if (move == null || queue.site().id() != command.home()) {
            return List.of();
        }
        QueueMove next = move.after(command.step(), command.by().node());
        return move.equals(next) ? List.of() : List.of(placed(queue, queue.site(), next));
    }

    /**
     * Ends the moves to and from a node that has left the cluster. A queue that was moving to that node returns to its
     * old one. A queue that was moving away from it loses the messages that had not been transferred yet.
     */
    static List<Change> without(VirtualHost vhost, NodeId lost) {
        List<Change> changes = new ArrayList<>();
        for (QueueRecord queue : vhost.queuesInOrder()) {
            QueueMove move = queue.move();
            if (move != null && queue.leaderNode().node().equals(lost)) {
                changes.add(placed(queue, move.from(), null));
            } else if (move != null && move.from().node().node().equals(lost)) {
                changes.add(placed(queue, queue.site(), null));
            }
        }
        return changes;
    }

    /**
     * Ends the moves of transient queues away from a node that has restarted. The messages that had not been
     * transferred yet were lost in the restart.
     */
    static List<Change> withoutEnded(VirtualHost vhost, Incarnation now) {
        List<Change> changes = new ArrayList<>();
        for (QueueRecord queue : vhost.queuesInOrder()) {
            QueueMove move = queue.move();
            if (move != null
                    && !queue.isRecoverable()
                    && !queue.leaderNode().endedBefore(now)
                    && move.from().node().endedBefore(now)) {
                changes.add(placed(queue, queue.site(), null));
            }
        }
        return changes;
    }

    private static Change placed(QueueRecord queue, QueueSite home, @Nullable QueueMove move) {
        return new Change.QueuePlaced(queue.vhost(), queue.name(), home, move);
    }
}
