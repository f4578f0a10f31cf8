package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.node.NodeId;
import java.util.HashSet;
import java.util.Set;

/**
 * Lists the nodes and routers whose consumers may still hold a queue's unsettled deliveries. The queue's leader must
 * wait for their resumptions before it redelivers those messages. The list has all nodes and routers that have not
 * failed. A cluster node has failed when the catalog records it as down, and a router when its lanes have closed. Any
 * thread may call it.
 */
public final class Claimants {
    /** How long a leader waits for a resumption before it requests one, and at least between its requests. */
    public static final long REQUEST_MILLIS = 1_000;

    private Claimants() {}

    /**
     * Returns the cluster nodes that have started, plus the {@code visitors} (the nodes and routers with open lanes to
     * this node), minus the nodes that the catalog records as down. Lanes alone do not show whether a cluster node
     * runs: they open only some time after its start, and still seem open after it has lost power.
     */
    public static Set<NodeId> of(Catalog catalog, Set<NodeId> visitors) {
        Set<NodeId> nodes = new HashSet<>(visitors);
        nodes.addAll(catalog.startedMembers());
        catalog.cluster().availability().down().forEach(nodes::remove);
        return nodes;
    }
}
