package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Removal;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;

/** What the earlier versions deleted, beyond the present rules, when a node started again or was forgotten. */
public final class OldLifecycle {
    private OldLifecycle() {}

    /** The removal that decides which auto-delete exchanges end with the queues of a restarted node. */
    public static Removal removalAtStart(ClusterRecord cluster, Removal present) {
        if (!cluster.has(CatalogFeature.SHARED_EXCHANGES)) {
            return new Removal();
        }
        return cluster.has(CatalogFeature.QUEUE_EVICTION) ? present : Removal.keepingDurableExchanges();
    }

    /** Whether an exchange is deleted when a node starts as this incarnation. */
    public static boolean endsAtStart(ClusterRecord cluster, ExchangeRecord exchange, Incarnation now) {
        if (exchange.durable() || cluster.has(CatalogFeature.LASTING_EXCHANGES)) {
            return false;
        }
        return cluster.has(CatalogFeature.SHARED_EXCHANGES)
                ? cluster.size() == 1 && !exchange.home().equals(now)
                : exchange.home().endedBefore(now);
    }

    /** Whether an exchange is deleted when this node is forgotten. */
    public static boolean endsWithMember(ClusterRecord cluster, ExchangeRecord exchange, NodeId forgotten) {
        return !cluster.has(CatalogFeature.SHARED_EXCHANGES)
                && !exchange.durable()
                && exchange.home().node().equals(forgotten);
    }
}
