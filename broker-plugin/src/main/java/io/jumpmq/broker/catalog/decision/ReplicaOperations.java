package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Checks operators' commands about one queue's replicas. It refuses an invalid command with the reason, and applies a
 * valid one to a {@link ReplicaDraft}.
 */
final class ReplicaOperations {
    private final Catalog catalog;

    ReplicaOperations(Catalog catalog) {
        this.catalog = catalog;
    }

    List<Change> add(QueueRecord queue, NodeId node) {
        ReplicaSet set = requireQuorumQueue(queue);
        requireStarted(node);
        if (node.equals(set.leaving())) {
            throw refused("the replica of " + queue + " on " + name(node) + " is being removed: wait until it is gone");
        }
        return set.replicaOn(node) != null ? List.of() : edit(queue, set, draft -> draft.grow(node));
    }

    List<Change> remove(QueueRecord queue, NodeId node) {
        ReplicaSet set = requireQuorumQueue(queue);
        if (set.replicaOn(node) == null || node.equals(set.leaving())) {
            return List.of();
        } else if (set.replicas().size() == 1) {
            throw refused(name(node) + " has the only replica of " + queue + ": add another one first");
        }
        requireSettled(queue, set);
        int needed =
                Math.min(set.minimum(), ReplicaDraft.majority(set.replicas().size() - 1));
        long staying = set.inSync().stream()
                .filter(other -> !other.equals(node) && availability().isUp(other))
                .count();
        if ((set.inSync().contains(node) || set.isCandidate(node)) && staying < needed) {
            throw refused("without " + name(node) + ", " + queue + " would have " + staying
                    + (staying == 1 ? " replica" : " replicas") + " online and in sync, and it needs " + needed
                    + ": add a replica, or wait until the others are in sync");
        }
        return edit(queue, set, draft -> draft.shrink(node));
    }

    List<Change> transfer(QueueRecord queue, NodeId node) {
        ReplicaSet set = requireQuorumQueue(queue);
        requireReplica(queue, set, node);
        if (set.hasLeader() && set.leader().node().equals(node) && set.successor() == null && set.preferred() == null) {
            return List.of();
        }
        requireSettled(queue, set);
        requireEligible(node);
        if (!availability().connects(set.leader().node(), node)) {
            throw refused("the leader of " + queue + " cannot reach " + name(node) + ": choose another node");
        } else if (!set.inSync().contains(node)) {
            throw refused(
                    "the replica of " + queue + " on " + name(node) + " is not in sync: wait until it has caught up");
        }
        return edit(queue, set, draft -> draft.transfer(node));
    }

    /**
     * Starts to move a queue to a node. If that node already leads the queue, this cancels any running move instead.
     */
    List<Change> move(QueueRecord queue, NodeId node) {
        requireStarted(node);
        ReplicaSet existing = queue.replicas();
        ReplicaSet set = existing == null ? ReplicaSet.of(catalog.currentSite(queue), 1) : existing;
        if (set.leader().node().equals(node)) {
            if (set.isMove()) {
                return edit(queue, set, ReplicaDraft::cancelHandOver);
            }
            return set.preferred() == null ? List.of() : transfer(queue, node);
        } else if (node.equals(set.successor())) {
            return List.of();
        } else if (queue.isExclusive()) {
            throw refused(queue + " is exclusive: it stays on the node of its connection");
        }
        requireSettled(queue, set);
        return set.replicaOn(node) != null
                ? transfer(queue, node)
                : edit(queue, set, draft -> draft.move(node, replacedBy(node, queue, set)));
    }

    /**
     * Chooses the replica that a move to {@code target} drops. It is the leader's replica, unless another zone would
     * then have more replicas than the leader's zone; in that case it is one from the zone with the most.
     */
    private NodeId replacedBy(NodeId target, QueueRecord queue, ReplicaSet set) {
        NodeId leader = set.leader().node();
        if (!catalog.cluster().has(CatalogFeature.ZONED_MOVES)) {
            return leader;
        }
        List<NodeId> withTarget = new ArrayList<>(set.nodes());
        withTarget.add(target);
        return Collections.min(
                set.nodes(),
                Zones.of(queue, catalog.cluster())
                        .leastUsedFirst(withTarget)
                        .reversed()
                        .thenComparing(node -> !node.equals(leader))
                        .thenComparing(set.inSync()::contains)
                        .thenComparing(NodeAvailability.BY_ID));
    }

    List<Change> force(QueueRecord queue, NodeId node) {
        ReplicaSet set = requireQuorumQueue(queue);
        requireReplica(queue, set, node);
        requireUp(node);
        if (set.hasMinimum(availability()::isUp)) {
            throw refused(queue + " has enough replicas online and in sync, so no leader needs to be forced");
        }
        List<NodeId> complete =
                set.inSync().stream().filter(availability()::isUp).toList();
        if (!complete.isEmpty() && !complete.contains(node)) {
            throw refused("the replica of " + queue + " on " + name(complete.get(0))
                    + " is online and has every confirmed message: choose that node");
        }
        return edit(queue, set, draft -> draft.force(node));
    }

    private List<Change> edit(QueueRecord queue, ReplicaSet set, Consumer<ReplicaDraft> edit) {
        return new ReplicaPlan(catalog).edit(queue, set, edit).changes();
    }

    private NodeAvailability availability() {
        return catalog.cluster().availability();
    }

    private ReplicaSet requireQuorumQueue(QueueRecord queue) {
        if (!queue.settings().quorum()) {
            throw refused(queue + " is a classic queue: only quorum queues have replicas");
        }
        return Objects.requireNonNull(queue.replicas());
    }

    private static void requireSettled(QueueRecord queue, ReplicaSet set) {
        if (set.isMove()) {
            throw refused(queue + " is already being moved: wait until that move has finished");
        } else if (set.leaving() != null) {
            throw refused("a replica of " + queue + " is being removed: wait until it is gone");
        }
    }

    private void requireReplica(QueueRecord queue, ReplicaSet set, NodeId node) {
        if (set.replicaOn(node) == null) {
            throw refused(queue + " has no replica on " + name(node));
        }
    }

    private void requireStarted(NodeId node) {
        catalog.cluster().requireMember(node);
        if (catalog.incarnation(node) == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, name(node) + " has never started");
        }
    }

    private void requireUp(NodeId node) {
        if (!availability().isUp(node)) {
            throw refused(name(node) + " is down: start it, or choose another node");
        }
    }

    private void requireEligible(NodeId node) {
        requireUp(node);
        if (availability().isDrained(node)) {
            throw refused(name(node) + " is drained: revive it, or choose another node");
        }
    }

    private String name(NodeId node) {
        Member member = catalog.cluster().member(node);
        return member == null ? "node " + node : "node '" + member.name() + "'";
    }

    private static AmqpException refused(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, why);
    }
}
