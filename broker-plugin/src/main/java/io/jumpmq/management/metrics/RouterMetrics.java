package io.jumpmq.management.metrics;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Routers;
import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.broker.flow.Congestion;
import java.util.Locale;
import java.util.Map;

/** Metrics of routers and gossip, as this node or router sees them.  */
final class RouterMetrics {
    private static final String DROPPED = "dropped_";

    private static final Map<String, String> HELP = Map.of(
            "datagrams_sent", "Gossip datagrams sent",
            "datagrams_received", "Gossip datagrams received",
            "bytes_sent", "Bytes of gossip sent",
            "bytes_received", "Bytes of gossip received",
            "duplicates", "Catalog changes received by gossip that were known already",
            "suspicions", "Probes of other members that got no answer",
            "refutations", "Suspicions of this process that it has refuted");

    private final Broker broker;

    RouterMetrics(Broker broker) {
        this.broker = broker;
    }

    void addTo(MetricFamilies families) {
        Routers routers = broker.routers();
        families.gauge(
                "router_cut_off",
                "1 while this router cannot reach a node with quorum; 0 on a node",
                routers.congestion() == Congestion.CUT_OFF ? 1 : 0);
        Routers.Figures figures = routers.figures();
        if (figures == null) {
            return;
        }
        for (RouterState.Health health : RouterState.Health.values()) {
            families.gauge(
                    "routers",
                    "Routers by their state in gossip",
                    figures.routers().getOrDefault(health, 0),
                    "state",
                    health.name().toLowerCase(Locale.ROOT));
        }
        families.gauge(
                "gossip_backlog", "Member states and catalog changes that wait to be gossiped", figures.backlog());
        figures.counters().forEach((name, value) -> {
            String help = HELP.get(name);
            if (help != null) {
                families.counter("gossip_" + name, help, value);
            } else if (name.startsWith(DROPPED)) {
                families.counter(
                        "gossip_dropped",
                        "Gossip datagrams that were dropped",
                        value,
                        "reason",
                        name.substring(DROPPED.length()));
            }
        });
    }
}
