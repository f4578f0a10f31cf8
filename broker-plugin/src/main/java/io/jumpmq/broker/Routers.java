package io.jumpmq.broker;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.Publisher;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The cluster's routers, as seen from a node or a router. The default methods describe a single node. Thread-safe. */
public interface Routers {
    Routers NONE = new Routers() {};

    /**
     * The statistics of this process's gossip with routers.
     *
     * @param routers the number of routers in each state
     * @param backlog how many updates wait to be gossiped
     * @param counters totals since the start, by lower-case name
     */
    record Figures(Map<RouterState.Health, Integer> routers, int backlog, Map<String, Long> counters) {}

    /** Whether this process is a router, and not a node. */
    default boolean isRouter() {
        return false;
    }

    /** Asks the nodes for all routers, and returns them by name. The future never fails. */
    default CompletableFuture<List<RouterState>> list() {
        return CompletableFuture.completedFuture(List.of());
    }

    /** The other routers by name, as this process knows them now. One that is down is not reachable. */
    default List<MemberState> peers() {
        return List.of();
    }

    /** Returns the gossip statistics, or null if the catalog's loop is too busy to answer. */
    default @Nullable Figures figures() {
        return new Figures(Map.of(), 0, Map.of());
    }

    /**
     * Finds a running router, so that direct replies can be sent to its clients; null if there is none with this id.
     */
    default @Nullable Member router(NodeId id) {
        return null;
    }

    /**
     * On a node, the index of the last entry of the catalog's log that changed routing. A router that has not applied
     * that entry may route wrongly.
     */
    default long routeIndex() {
        return 0;
    }

    /**
     * As {@link #routeIndex()}, but only for changes to the routes of exchanges with this name. The result may be too
     * high, but never too low.
     */
    default long routeIndex(String exchange) {
        return 0;
    }

    /** Why this router cannot forward more messages for now. A node is never congested in this way. */
    default Congestion congestion() {
        return Congestion.NONE;
    }

    /** The catalog by which this process routes messages. */
    default RouteSource routes(Broker broker) {
        return broker.queues().routes();
    }

    /** A publisher for the clients of a loop. */
    default Publisher publisher(Broker broker, VirtualHost vhost, Loop loop, Publisher.Watcher watcher) {
        return new Publisher(broker.catalog(), routes(broker), broker.counters().drops(), vhost, loop, watcher);
    }
}
