package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.decision.Zones;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tells which replicas of a queue are available, and whether they are enough. It uses this node's catalog, and the
 * nodes that were reachable when the object was created. It asks no other node, so health checks, metrics and lists are
 * not slowed down by the outage that they report.
 */
public final class ReplicaHealth {
    private final Node node;
    private final Map<NodeId, MemberState> members = new HashMap<>();

    public ReplicaHealth(Node node) {
        this.node = node;
        node.cluster().members().forEach(state -> members.put(state.member().id(), state));
    }

    /** The quorum queues of some virtual hosts, in no order. */
    public static Stream<QueueRecord> quorumQueues(Collection<VirtualHost> vhosts) {
        return vhosts.stream()
                .flatMap(vhost -> vhost.queues().stream())
                .filter(queue -> queue.settings().quorum());
    }

    /** A queue's replicas. A queue that is not replicated has a set of one. */
    public static ReplicaSet replicas(QueueRecord queue) {
        ReplicaSet set = queue.replicas();
        return set != null ? set : ReplicaSet.of(queue.site(), 1);
    }

    public boolean isOnline(NodeId id) {
        MemberState state = members.get(id);
        return state == null || state.isReachable();
    }

    /**
     * Whether a node can serve its replica. A restarted node serves no replicated queue until the catalog has recorded
     * its start, which takes a quorum. A node that does not receive the catalog's log cannot follow a new leader.
     */
    private boolean serves(ReplicaSet set, NodeId id) {
        boolean knowsLeader = id.equals(set.leader().node())
                || node.broker().catalog().cluster().availability().followsLog(id);
        return isOnline(id) && knowsLeader && !(set.replicas().size() > 1 && isStarting(id));
    }

    private boolean isStarting(NodeId id) {
        MemberState state = members.get(id);
        Incarnation running = state == null ? null : state.incarnation();
        Incarnation recorded = node.broker().catalog().incarnation(id);
        return running != null && recorded != null && recorded.number() < running.number();
    }

    public String name(NodeId id) {
        MemberState state = members.get(id);
        return state == null ? node.name() : state.member().name();
    }

    /** The names of these nodes, in alphabetical order. */
    public List<String> names(Stream<NodeId> ids) {
        return ids.map(this::name).sorted(Comparator.naturalOrder()).toList();
    }

    /**
     * How many replicas a queue asks for. On a single node, that is 1 unless an argument or a policy sets a group size.
     */
    public int requested(QueueRecord queue) {
        boolean isExplicit = queue.arguments().has("x-quorum-initial-group-size")
                || queue.arguments().has("x-quorum-target-group-size")
                || queue.policy().definition().containsKey("target-group-size");
        return members.size() > 1 || isExplicit ? queue.targetReplicas() : 1;
    }

    /** How many replicas are in sync and reachable. */
    public int available(QueueRecord queue) {
        return available(replicas(queue));
    }

    private int available(ReplicaSet set) {
        int count = 0;
        for (NodeId id : set.inSync()) {
            count += serves(set, id) ? 1 : 0;
        }
        return count;
    }

    public Zones zones(QueueRecord queue) {
        return Zones.of(queue, node.broker().catalog().cluster());
    }

    public boolean isUnderReplicated(QueueRecord queue) {
        return available(queue) < requested(queue);
    }

    /** How many replicas the queue asks for, as far as the cluster has nodes for them. */
    public int expected(QueueRecord queue) {
        return Math.min(requested(queue), members.size());
    }

    public boolean lacksReplicas(QueueRecord queue) {
        return available(queue) < expected(queue);
    }

    /** Whether too few replicas are available to confirm a message. */
    public boolean isBelowMinimum(QueueRecord queue) {
        return isBelowMinimum(replicas(queue));
    }

    private boolean isBelowMinimum(ReplicaSet set) {
        return available(set) < set.minimum();
    }

    public boolean isLeaderless(QueueRecord queue) {
        return isLeaderless(replicas(queue));
    }

    private boolean isLeaderless(ReplicaSet set) {
        return !set.hasLeader() || !serves(set, set.leader().node());
    }

    /** Whether enough replicas are reachable for the queue to have a leader, now or after a failover. */
    public boolean canBeLed(QueueRecord queue) {
        ReplicaSet set = replicas(queue);
        List<NodeId> online = set.nodes().stream().filter(this::isOnline).toList();
        return online.size() >= set.minimum() && online.stream().anyMatch(set::isComplete);
    }

    /** Whether a classic or quorum queue is unable to serve clients. */
    public boolean isDown(QueueRecord queue) {
        ReplicaSet set = replicas(queue);
        return isLeaderless(set) || isBelowMinimum(set);
    }
}
