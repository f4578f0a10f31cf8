package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Where a queue's replicas are, which one leads, and which are in sync.
 *
 * @param leader always on a node with a replica; it leads only if {@link #hasLeader}
 * @param epoch the leader epoch, which rises with each change or restart of the leader
 * @param inSync the replicas that have every safe record; only they may lead
 * @param minimum how many replicas must be in sync for a record to become safe
 * @param size how many replicas the declaration or an operator asked for; see {@code QueueRecord.targetReplicas}
 * @param version rises with each change; a {@code ReplicaRequest} for another version is skipped
 * @param seen the highest position that earlier leaders may have delivered. Only a leader transfer reports it; if the
 *     epoch began in any other way, it is {@link Long#MAX_VALUE}
 * @param restartEpoch the last epoch that began with the restart of the only in-sync replica. That replica may have
 *     given the same positions to other messages, so consumers cannot claim deliveries from earlier epochs
 * @param successor the replica that is to become the leader, once it is in sync
 * @param leaving the replica that is dropped after that leader transfer
 * @param isMove whether the successor was added to replace the leaving replica
 * @param candidates the replicas that were in sync when their nodes restarted. No record becomes safe while there are
 *     any, so a candidate that has not lost data still has every safe record
 * @param preferred the replica that should lead instead: the leader before a failover or a drain, or the one that an
 *     operator has chosen. Null if that replica leads
 */
public record ReplicaSet(
        List<Replica> replicas,
        Incarnation leader,
        long epoch,
        List<NodeId> inSync,
        int minimum,
        int size,
        long version,
        long seen,
        long restartEpoch,
        @Nullable NodeId successor,
        @Nullable NodeId leaving,
        boolean isMove,
        List<Candidate> candidates,
        @Nullable NodeId preferred) {
    /** The number of replicas of a quorum queue, unless an argument or a setting gives another. */
    public static final int DEFAULT_SIZE = 3;

    /**
     * Each leader epoch has its own range of message positions, and the first range starts here. This is above every
     * position that releases without leader epochs assigned.
     */
    private static final long BASE_POSITION = 1L << 62;

    private static final long POSITIONS_PER_EPOCH = 1L << 36;

    /**
     * A replica that was in sync when its node restarted, with the progress that the node found on disk.
     *
     * @param isRestored whether it comes from a backup, and so is known to lack later records
     */
    public record Candidate(NodeId node, Progress progress, boolean isRestored) {}

    public ReplicaSet {
        replicas = List.copyOf(replicas);
        inSync = List.copyOf(inSync);
        candidates = List.copyOf(candidates);
    }

    /** The set of a queue that has had only this replica so far. */
    public static ReplicaSet of(QueueSite site, int size) {
        return of(site, size, 1);
    }

    /** The set of a queue for which the catalog records none: one replica, in epoch 0. */
    public static ReplicaSet implicit(QueueSite site) {
        return of(site, 1, 0);
    }

    private static ReplicaSet of(QueueSite site, int size, long epoch) {
        NodeId node = site.node().node();
        List<Replica> only = List.of(new Replica(node, site.id(), 1));
        return new ReplicaSet(
                only,
                site.node(),
                epoch,
                List.of(node),
                1,
                size,
                1,
                Long.MAX_VALUE,
                0,
                null,
                null,
                false,
                List.of(),
                null);
    }

    /** The replica on a node, or null. */
    public @Nullable Replica replicaOn(NodeId node) {
        for (Replica replica : replicas) {
            if (replica.node().equals(node)) {
                return replica;
            }
        }
        return null;
    }

    /** The nodes that have a replica. */
    public List<NodeId> nodes() {
        return replicas.stream().map(Replica::node).toList();
    }

    /** Whether a node's replica is among the {@link #candidates}. */
    public boolean isCandidate(NodeId node) {
        return candidates.stream().anyMatch(candidate -> candidate.node.equals(node));
    }

    /**
     * Whether a node's replica is one of the {@link #candidates} and was not restored from a backup, so that it has
     * every safe record.
     */
    public boolean isIntactCandidate(NodeId node) {
        return candidates.stream().anyMatch(candidate -> candidate.node.equals(node) && !candidate.isRestored);
    }

    /** Whether a node's replica is known to have every safe record. */
    public boolean isComplete(NodeId node) {
        return inSync.contains(node) || isIntactCandidate(node);
    }

    /**
     * Whether a node may ask for the election of a new leader. Its replica must be an {@linkplain #isIntactCandidate
     * intact candidate}, and it must reach at least {@link #minimum} replicas while no in-sync replica reaches that
     * many.
     */
    public boolean mayElect(NodeId node, NodeAvailability availability) {
        Predicate<NodeId> reachesMinimum = from -> availability.reached(from, replicas) >= minimum;
        return isIntactCandidate(node)
                && reachesMinimum.test(node)
                && inSync.stream().noneMatch(reachesMinimum);
    }

    /**
     * False when no replica is in sync: the queue is down until a candidate is chosen, or an operator forces a leader.
     */
    public boolean hasLeader() {
        return inSync.contains(leader.node());
    }

    /** The leader's node and the id under which it stores the queue's messages. */
    public QueueSite site() {
        return new QueueSite(
                leader, Objects.requireNonNull(replicaOn(leader.node())).storeId());
    }

    /** The first position that this epoch's leader may assign. */
    public long firstPosition() {
        return BASE_POSITION + epoch * POSITIONS_PER_EPOCH;
    }

    /** The last position that this epoch's leader may assign. */
    public long lastPosition() {
        return firstPosition() + POSITIONS_PER_EPOCH - 1;
    }

    /** Whether enough replicas in sync are online for the queue to confirm messages. */
    public boolean hasMinimum(Predicate<NodeId> isOnline) {
        return inSync.stream().filter(isOnline).count() >= minimum;
    }

    /** Whether fewer than the minimum of in-sync replicas would be online without this node. */
    public boolean isCritical(NodeId node, Predicate<NodeId> isOnline) {
        return inSync.contains(node) && !hasMinimum(isOnline.and(other -> !other.equals(node)));
    }
}
