package io.jumpmq.management.api;

import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.OperatorWeight;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RingHistory;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a warning about each {@link UndoneWeight} and each new {@link NestedRing}. It runs on the catalog's loop. */
public final class RingLog implements BrokerListener {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.ring");

    private final Catalog catalog;

    public RingLog(Catalog catalog) {
        this.catalog = catalog;
    }

    @Override
    public void applied(Change change) {
        if (change instanceof Change.BindingAdded added) {
            VirtualHost vhost = catalog.requireVhost(added.vhost());
            warnIfUndone(vhost, added);
            warnIfNested(vhost, added.source(), added.kind(), added.destination());
        } else if (change instanceof Change.WeightsSet set) {
            set.weights().stream()
                    .filter(weight -> weight.weight() > 0)
                    .forEach(weight -> warnIfNested(
                            catalog.requireVhost(set.vhost()), set.exchange(), weight.kind(), weight.destination()));
        }
    }

    private static void warnIfUndone(VirtualHost vhost, Change.BindingAdded added) {
        OperatorWeight set = vhost.operatorWeights().of(added.source(), added.kind(), added.destination());
        if (set != null && set.isUndoneAt(Integer.parseInt(added.key()))) {
            List<RingHistory.Entry> history =
                    Rings.require(vhost, added.source()).history();
            UndoneWeight undone =
                    new UndoneWeight(vhost.requireExchange(added.source()), set, Integer.parseInt(added.key()));
            LOG.warn(
                    "{}",
                    undone.describe(history.isEmpty() ? "" : history.get(0).user()));
        }
    }

    private static void warnIfNested(VirtualHost vhost, String source, DestinationKind kind, String destination) {
        if (kind == DestinationKind.EXCHANGE) {
            NestedRing.of(vhost.requireExchange(source), vhost.exchange(destination))
                    .ifPresent(nested -> LOG.warn("vhost '{}': {}", vhost.name(), nested.message()));
        }
    }
}
