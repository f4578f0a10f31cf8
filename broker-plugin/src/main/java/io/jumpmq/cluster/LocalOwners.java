package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Makes this node's client connections and the catalog's exclusive queues agree again after a partition. It closes the
 * connections whose exclusive queues the cluster has deleted (see {@link Evictions}), and deletes the exclusive queues
 * of connections that closed in the meantime. It compares states instead of following events, so the result is the same
 * whether the node catches up by log entries or by a snapshot. It runs on the catalog's loop.
 */
final class LocalOwners {
    private static final long SWEEP_MILLIS = 2_000;
    private static final int MAX_IN_FLIGHT = 1_000;

    private static final String EVICTED = "the cluster deleted this connection's exclusive queues while its node was"
            + " unreachable: reconnect and declare them again";

    private final Loop loop;
    private final ClusterCatalogLog log;
    private final Incarnation self;
    private final ClientConnections connections;

    /** The evicted connections that this node has already dealt with. */
    private final Set<ConnectionId> handled = new HashSet<>();

    private long sweptMillis;
    private int inFlight;

    LocalOwners(Loop loop, ClusterCatalogLog log, Incarnation self, ClientConnections connections) {
        this.loop = loop;
        this.log = log;
        this.self = self;
        this.connections = connections;
    }

    /**
     * Closes the connections whose exclusive queues the cluster has deleted (see {@link Evictions}). Call it in the
     * turn that applies the deletion, so that the client sees its connection close and starts to recover. Otherwise it
     * would first see its consumers cancelled.
     */
    void closeEvicted() {
        Set<ConnectionId> evicted = log.catalog().cluster().evicted(self);
        handled.retainAll(evicted);
        for (ConnectionId connection : evicted) {
            if (handled.add(connection)) {
                connections.close(connection, EVICTED);
            }
        }
    }

    /**
     * Releases the exclusive queues of connections that closed while this node had no quorum. Call it with each tick.
     */
    void releaseClosed() {
        if (inFlight > 0 || loop.nowMillis() - sweptMillis < SWEEP_MILLIS || log.whyNot() != null) {
            return;
        }
        sweptMillis = loop.nowMillis();
        Catalog catalog = log.catalog();
        List<ConnectionId> closed = Stream.concat(
                        catalog.ownersOn(self.node()).stream(), catalog.cluster().evicted(self).stream())
                .filter(owner -> owner.node().equals(self) && !connections.isOpen(owner))
                .limit(MAX_IN_FLIGHT)
                .toList();
        inFlight = closed.size();
        for (ConnectionId owner : closed) {
            log.propose(new Command.ReleaseConnection(owner), false, outcome -> inFlight--);
        }
    }
}
