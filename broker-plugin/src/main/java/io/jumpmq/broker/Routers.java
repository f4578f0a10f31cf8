package io.jumpmq.broker;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.Forwarder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The routers of the cluster, as a node or one of them sees them. The defaults are those of a single node. Any thread. */
public interface Routers {
    Routers NONE = new Routers() {};

    /**
     * The statistics of this process's gossip.
     *
     * @param routers how many are in each state
     * @param counters totals since the start, by lower-case name
     */
    record Figures(Map<RouterState.Health, Integer> routers, int backlog, Map<String, Long> counters) {}

    /** All routers by name. It asks the nodes, and never fails. */
    default CompletableFuture<List<RouterState>> list() {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Null if the catalog's loop is too busy to answer. */
    default @Nullable Figures figures() {
        return new Figures(Map.of(), 0, Map.of());
    }

    /** A running router, for the direct replies to its clients; null if there is none with this id. */
    default @Nullable Member router(NodeId id) {
        return null;
    }

    /** On a node: no ring has changed after this entry of the log. */
    default long ringIndex() {
        return 0;
    }

    /** On a router: why it must not take messages; empty if it may. */
    default String whyCutOff() {
        return "";
    }

    /** On a router: what all publishes of a loop pass through. Null on a node. */
    default @Nullable Forwarder forwarder(Loop loop) {
        return null;
    }
}
