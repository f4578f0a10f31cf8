package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.Backpressure;
import io.jumpmq.security.User;
import io.jumpmq.security.UserLimits;
import java.util.Map;
import java.util.stream.Collectors;

/** The connections, channels and alarms of all nodes, since limits apply to the cluster's totals. Thread-safe. */
public final class ClusterLoad {
    private final Catalog catalog;
    private final Backpressure backpressure;
    private final HeapGuard heap;
    private final Tally vhostConnections = new Tally();
    private final Tally userConnections = new Tally();
    private final Tally userChannels = new Tally();
    private volatile Map<NodeId, Load> others = Map.of();

    ClusterLoad(Catalog catalog, Backpressure backpressure, HeapGuard heap) {
        this.catalog = catalog;
        this.backpressure = backpressure;
        this.heap = heap;
    }

    /** Connections by virtual host. */
    public Tally vhostConnections() {
        return vhostConnections;
    }

    /** Connections by user. */
    public Tally userConnections() {
        return userConnections;
    }

    /** Channels by user, over all connections. */
    public Tally userChannels() {
        return userChannels;
    }

    /** A user's current limits. */
    public UserLimits limits(String user) {
        User now = catalog.user(user);
        return now == null ? UserLimits.NONE : now.limits();
    }

    /** What this node reports to the others. */
    public Load local() {
        return new Load(
                backpressure.alarms(),
                heap.level(),
                vhostConnections.counts(name -> {
                    VirtualHost vhost = catalog.vhost(name);
                    return vhost != null && vhost.limits().maxConnections().isPresent();
                }),
                userConnections.counts(name -> limits(name).maxConnections().isPresent()),
                userChannels.counts(name -> limits(name).maxChannels().isPresent()));
    }

    /** Replaces the reports of the other nodes. */
    public void countOthers(Map<NodeId, Load> loads) {
        others = Map.copyOf(loads);
        heap.reportOthers(loads.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, load -> load.getValue().heap())));
        vhostConnections.countElsewhere(
                loads.values().stream().map(Load::vhostConnections).toList());
        userConnections.countElsewhere(
                loads.values().stream().map(Load::userConnections).toList());
        userChannels.countElsewhere(
                loads.values().stream().map(Load::userChannels).toList());
    }

    /** The latest reports of the reachable other nodes. */
    public Map<NodeId, Load> others() {
        return others;
    }
}
