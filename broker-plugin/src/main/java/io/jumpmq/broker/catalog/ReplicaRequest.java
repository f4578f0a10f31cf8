package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;

/**
 * A requested change of a {@link ReplicaSet}. It comes from one of the queue's replicas, or from a node's {@code
 * Controller}, which repairs the placement of replicas. It is skipped if it is stale or impossible.
 *
 * @param version the version of the set that the request is based on
 * @param node the replica concerned; the leader's own for {@link Kind#NEW_EPOCH}
 * @param seen for {@link Kind#HAND_OVER}: the highest position that may have been delivered
 */
public record ReplicaRequest(String vhost, String name, long queueId, long version, Kind kind, NodeId node, long seen) {
    public enum Kind {
        /** Marks a replica as in sync: it has flushed every safe record, and confirms wait for it from now on. */
        ADD_IN_SYNC,
        /**
         * Removes a replica from the in-sync set because it is slow, unreachable or out of disk space. It also clears
         * the list of restarted replicas ({@link ReplicaSet#candidates}) if enough replicas are in sync without them.
         * The removal is skipped if fewer than {@link ReplicaSet#minimum} replicas would stay in sync.
         */
        REMOVE_IN_SYNC,
        /** The leader has resigned, and this replica, which is in sync, is to lead. */
        HAND_OVER,
        /** The same leader continues in a new leader epoch. */
        NEW_EPOCH,
        /** From the controller: the queue has too few replicas and gets one on this node. */
        GROW,
        /** From the controller: the target of a move has been down for too long. */
        CANCEL_MOVE,
        /**
         * From a {@linkplain ReplicaSet#mayElect restarted replica} that has waited long enough for the others: elect a
         * leader among the replicas that are up.
         */
        ELECT,
        /**
         * From the controller: transfer the leadership back to this replica, the preferred leader, whose node has been
         * available for long enough.
         */
        RETURN_LEAD
    }

    /** Creates a request that is based on the current version of this replica set. */
    public static ReplicaRequest of(QueueRecord queue, ReplicaSet set, Kind kind, NodeId node) {
        return new ReplicaRequest(queue.vhost(), queue.name(), queue.id(), set.version(), kind, node, Long.MAX_VALUE);
    }
}
