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

    /** Takes part from now on, and returns when clients may connect. */
    void begin(Broker broker, ClientConnections connections, BooleanSupplier isDrained, StartReport report)
            throws IOException;

    /** Completes when this node has reached a quorum. That is later than {@link #begin} returns if too few nodes are up. */
    default CompletableFuture<?> caughtUp() {
        return CompletableFuture.completedFuture(null);
    }

    /** Calls the listener once, when the cluster goes on without this node. */
    default void whenExcluded(Consumer<Throwable> listener) {}

    /** Whether this node has had no leader for longer than an election takes. Any thread. */
    default boolean isInMinority() {
        return false;
    }

    /** Any thread. */
    Fitness fitness();

    /** Has other nodes do without this one while its disk does not respond. Any thread. */
    default void setDiskStalled(boolean isStalled) {}

    /** Has other nodes take over what this one leads. */
    default void handOver() {}

    @Override
    void close();
}
