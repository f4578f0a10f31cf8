package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Tells whether quorum queues depend on the node at one end of a cut link, as they may when another node is down. The
 * cluster declares one end down, and that node remains a follower of the queues in which it is in sync. But it can
 * follow a new leader only while it receives the catalog's log, and it can get back in sync only while it is up.
 *
 * <p>Each question scans all queues, so ask only while a link is cut.
 *
 * @param seen the nodes' availability, in which both ends of the cut are up
 */
public record QueueMajorities(Catalog catalog, NodeAvailability seen) {
    /** Whether some queue has a majority only with this node. */
    public boolean need(NodeId node) {
        return dependingOn(node).findAny().isPresent();
    }

    /** Whether some queue has a majority only with this node, and cannot confirm messages until the node is up. */
    boolean needUp(NodeId node) {
        return dependingOn(node).anyMatch(set -> !staysInService(set, node));
    }

    private Stream<ReplicaSet> dependingOn(NodeId node) {
        NodeAvailability without = seen.withReach(
                Stream.concat(seen.down().stream(), Stream.of(node)).toList(), seen.cuts());
        return catalog.vhosts().stream()
                .flatMap(vhost -> vhost.queues().stream())
                .filter(queue -> queue.settings().quorum())
                .map(QueueRecord::replicas)
                .filter(Objects::nonNull)
                .filter(set -> set.replicas().size() > 1 && !hasMajority(set, without) && hasMajority(set, seen));
    }

    /** Whether a replica that may lead reaches enough replicas. */
    private static boolean hasMajority(ReplicaSet set, NodeAvailability availability) {
        return set.nodes().stream()
                .anyMatch(node -> set.isComplete(node) && availability.reached(node, set.replicas()) >= set.minimum());
    }

    /** Whether the queue's leader, or its successor if this node leads, has enough followers in sync already. */
    private boolean staysInService(ReplicaSet set, NodeId down) {
        NodeId leader = set.leader().node();
        List<NodeId> next = leader.equals(down) || !seen.isUp(leader) ? set.inSync() : List.of(leader);
        return next.stream()
                .anyMatch(node -> !node.equals(down) && set.hasMinimum(follower -> seen.connects(node, follower)));
    }
}
