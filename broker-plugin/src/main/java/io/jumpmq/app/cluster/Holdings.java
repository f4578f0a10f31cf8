package io.jumpmq.app.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.node.NodeId;

/**
 * Whether a node has anything to lose by joining a cluster, which discards its present state.
 *
 * @param hasData whether it has more than the one user and the one empty virtual host of a new node
 * @param hasPeers whether it is a member of a cluster with other nodes
 */
public record Holdings(boolean hasData, boolean hasPeers) {
    public static Holdings of(NodeId self, Catalog catalog) {
        ClusterRecord cluster = catalog.cluster();
        return new Holdings(
                catalog.users().size() > 1
                        || catalog.vhosts().size() > 1
                        || catalog.vhosts().stream().anyMatch(Holdings::isUsed),
                cluster.member(self) != null && cluster.size() > 1);
    }

    private static boolean isUsed(VirtualHost vhost) {
        return !vhost.queues().isEmpty()
                || !vhost.policies().isEmpty()
                || vhost.exchanges().stream()
                        .anyMatch(exchange ->
                                !exchange.name().isEmpty() && !exchange.name().startsWith("amq."));
    }

    /**
     * Checks that the node may discard its state. Throws {@link IllegalArgumentException} if it has peers, or has data
     * while {@code discard} is false.
     */
    public void requireDispensable(boolean discard) {
        if (hasPeers) {
            throw new IllegalArgumentException(
                    "this node is already a member of a cluster with other nodes: run 'jumpmq cluster leave' first");
        } else if (hasData && !discard) {
            throw new IllegalArgumentException(
                    "joining would discard this node's data: to delete its queues, messages and users and join, run"
                            + " 'jumpmq cluster join HOST:PORT --discard'");
        }
    }
}
