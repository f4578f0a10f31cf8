package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Indexes queues by node and by the state of their replicas, so that finding or counting them needs no scan of all
 * queues. A queue is removed before its placement or policy changes, and added again afterwards. Use it on the
 * catalog's loop.
 */
public final class ReplicaIndex {
    /** No replica is added to a node automatically while this many replicas are catching up on it. */
    public static final int CATCH_UPS_PER_NODE = 2;

    private static final Comparator<QueueRecord> BY_ID = Comparator.comparingLong(QueueRecord::id);
    private static final Comparator<QueueRecord> FEWEST_FIRST = Comparator.<QueueRecord>comparingInt(
                    queue -> Objects.requireNonNull(queue.replicas()).replicas().size())
            .thenComparing(BY_ID);

    private static final class OnNode {
        int leaderCounts;
        int replicas;
        final Set<QueueRecord> temporary = new TreeSet<>(BY_ID);
        final Set<QueueRecord> outOfSync = new TreeSet<>(BY_ID);
        final Set<QueueRecord> belowTarget = new TreeSet<>(FEWEST_FIRST);
        final Set<QueueRecord> handingOver = new TreeSet<>(BY_ID);
        final Set<QueueRecord> preferring = new TreeSet<>(BY_ID);
    }

    private final Map<NodeId, OnNode> nodes = new HashMap<>();
    private int oldMoves;
    private long changes;

    ReplicaIndex() {}

    void add(QueueRecord queue) {
        count(queue, 1);
    }

    void remove(QueueRecord queue) {
        count(queue, -1);
    }

    private void count(QueueRecord queue, int step) {
        OnNode home = on(queue.leaderNode().node());
        home.leaderCounts += step;
        oldMoves += queue.move() == null ? 0 : step;
        if (queue.isTemporary()) {
            update(home.temporary, queue, step);
        }
        ReplicaSet set = queue.replicas();
        if (set == null) {
            return;
        }
        changes++;
        for (NodeId node : set.nodes()) {
            on(node).replicas += step;
            if (!set.inSync().contains(node)) {
                update(on(node).outOfSync, queue, step);
            }
        }
        if (set.successor() != null) {
            update(home.handingOver, queue, step);
        }
        if (set.preferred() != null) {
            update(on(set.preferred()).preferring, queue, step);
        }
        if (set.replicas().size() < queue.targetReplicas()) {
            update(home.belowTarget, queue, step);
        }
    }

    private static void update(Set<QueueRecord> queues, QueueRecord queue, int step) {
        if (step > 0) {
            queues.add(queue);
        } else {
            queues.remove(queue);
        }
    }

    /** Removes a node that has left the cluster. Its queues must have been removed first. */
    void forget(NodeId node) {
        nodes.computeIfPresent(node, (unused, its) -> its.leaderCounts + its.replicas == 0 ? null : its);
    }

    private OnNode on(NodeId node) {
        return nodes.computeIfAbsent(node, unused -> new OnNode());
    }

    /** How many queues a node leads. */
    int leadersOn(NodeId node) {
        return on(node).leaderCounts;
    }

    /** The {@linkplain QueueRecord#isTemporary temporary queues} that a node leads. */
    public Collection<QueueRecord> temporaryOn(NodeId node) {
        return Collections.unmodifiableSet(on(node).temporary);
    }

    /** How many replicas a node has, leaders included. */
    public int replicasOn(NodeId node) {
        return on(node).replicas;
    }

    /**
     * How many more replicas may begin to catch up on a node. A replica whose leader is unreachable does not count
     * towards the limit.
     */
    public int freeCatchUps(NodeId node, NodeAvailability availability) {
        long catchingUp = on(node).outOfSync.stream()
                .map(queue -> Objects.requireNonNull(queue.replicas()))
                .filter(set ->
                        set.hasLeader() && availability.connects(set.leader().node(), node))
                .limit(CATCH_UPS_PER_NODE)
                .count();
        return CATCH_UPS_PER_NODE - (int) catchingUp;
    }

    /** The queues that the given node leads and for which a leader transfer is pending. */
    public Collection<QueueRecord> handingOver(NodeId node) {
        return Collections.unmodifiableSet(on(node).handingOver);
    }

    /** The queues whose leadership should return to the given node, but which another node leads now. */
    public Collection<QueueRecord> preferring(NodeId node) {
        return Collections.unmodifiableSet(on(node).preferring);
    }

    /**
     * The queues that the given node leads and that have fewer replicas than their target; those with the fewest come
     * first.
     */
    public Collection<QueueRecord> belowTarget(NodeId node) {
        return Collections.unmodifiableSet(on(node).belowTarget);
    }

    /**
     * Whether a queue move is still running that began before replication was enabled; see {@link
     * ClusterRecord#REPLICATION}.
     */
    public boolean hasOldMoves() {
        return oldMoves > 0;
    }

    /** Rises whenever a queue with replicas is declared, changed or deleted. */
    public long changes() {
        return changes;
    }
}
