package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.List;

/**
 * A router as the leaders of queues see it: a broker that uses their queues and is no member of the cluster. Its catalog
 * is a copy, which follows no later change.
 */
final class SimulatedRouter {
    private static final int PLACE = 100;
    private static final int MEMORY_BYTES = 1 << 24;

    private final ClusterOfBrokers cluster;
    private final SimulatedNode broker;

    SimulatedRouter(ClusterOfBrokers cluster, ClusteredNode uplink) throws IOException {
        Incarnation self = new Incarnation(NodeId.of(0, PLACE), 1);
        Links links = cluster.links().join(PLACE, self);
        List<Change> catalog = uplink.broker().broker().catalog().snapshot();
        this.cluster = cluster;
        this.broker = new SimulatedNode(
                cluster.simulation(),
                new NodeStorage.Volatile(self, new VolatileCatalogLog(), catalog),
                new SimulatedNode.Shape(
                        1,
                        MEMORY_BYTES,
                        MEMORY_BYTES,
                        loops -> new ClusterQueues(self, loops, List.of(BasicFormat.INSTANCE), links)));
    }

    SimulatedNode broker() {
        return broker;
    }

    void kill() {
        broker.kill();
        cluster.links().leave(PLACE);
    }

    /** Closes its lanes to a node, and lets no new one open. */
    void cutOffFrom(ClusteredNode node) {
        cluster.links().reset(PLACE, node.place());
        cluster.network().cut(PLACE, node.place());
        cluster.network().cut(node.place(), PLACE);
    }
}
