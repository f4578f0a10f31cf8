package io.jumpmq.management.api.rings;

import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RingWeight;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.Rebinds;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.management.api.common.Documents;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each bind that changes a weight: as a warning for an {@link UndoneWeight} or a {@link FlappingWeight}. It also warns
 * of each new {@link NestedRing}, and runs on the catalog's loop.
 */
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
            logWeight(vhost, added);
            warnIfNested(vhost, added.source(), added.kind(), added.destination());
        } else if (change instanceof Change.WeightsSet set) {
            set.weights().stream()
                    .filter(weight -> weight.weight() > 0)
                    .forEach(weight -> warnIfNested(
                            catalog.requireVhost(set.vhost()), set.exchange(), weight.kind(), weight.destination()));
        }
    }

    private static void logWeight(VirtualHost vhost, Change.BindingAdded added) {
        ExchangeRecord ring = vhost.requireExchange(added.source());
        if (!(ring.router() instanceof ConsistentHashRouter router)) {
            return;
        }
        RingWeight set = vhost.ringWeights().of(added.source(), added.kind(), added.destination());
        Rebinds.Rebind rebind = router.rebinds().latest();
        if (set.isUndoneAt(Integer.parseInt(added.key()))) {
            List<RingHistory.Entry> history = router.history();
            UndoneWeight undone = new UndoneWeight(ring, set, Integer.parseInt(added.key()));
            LOG.warn(
                    "{}",
                    undone.describe(history.isEmpty() ? "" : history.get(0).user()));
        } else if (rebind != null) {
            String change = ring + ": a bind" + Authors.by(rebind.user())
                    + " has changed the weight of " + Documents.kind(added.kind()) + " '" + added.destination()
                    + "' from " + rebind.before() + " to " + rebind.after() + ", so keys have moved";
            if (rebind.isFlap()) {
                FlappingWeight.Flap flap = new FlappingWeight.Flap(
                        vhost.requireDestination(added.kind(), added.destination()), rebind, rebind.after());
                LOG.warn("{}. {}", change, new FlappingWeight(ring, List.of(flap)).describe());
            } else {
                LOG.info("{}", change);
            }
        }
    }

    private static void warnIfNested(VirtualHost vhost, String source, DestinationKind kind, String destination) {
        if (kind == DestinationKind.EXCHANGE) {
            NestedRing.of(vhost.requireExchange(source), vhost.exchange(destination))
                    .ifPresent(nested -> LOG.warn("vhost '{}': {}", vhost.name(), nested.message()));
        }
    }
}
