package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.StartReport;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.runtime.QueuePlacement;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A running broker's part in a cluster: as one of its nodes, or as a router. */
public interface Membership extends AutoCloseable {
    Incarnation incarnation();

    CatalogLog log();

    QueuePlacement placement();

    Cluster cluster();

    /** Joins the cluster, and returns when clients may connect. */
    void begin(Broker broker, ClientConnections connections, BooleanSupplier isDrained, StartReport report)
            throws IOException;

    /**
     * Completes when this node has reached a quorum. If too few nodes are up, that happens after {@link #begin} has
     * returned.
     */
    default CompletableFuture<?> caughtUp() {
        return CompletableFuture.completedFuture(null);
    }

    /** Calls the listener once, when this node has been excluded from its cluster. */
    default void whenExcluded(Consumer<Throwable> listener) {}

    /** Whether this node has known no catalog leader for longer than an election takes. Thread-safe. */
    default boolean isInMinority() {
        return false;
    }

    /** Whether this node's links to the rest of the cluster let it serve clients. Thread-safe. */
    Fitness fitness();

    /** Sets what has stalled on this node, so that its queues fail over; empty if nothing has. Thread-safe. */
    default void setStall(String description) {}

    /** Transfers the leadership of this node's queues, and of the catalog, to other nodes. */
    default void handOver() {}

    @Override
    void close();
}
