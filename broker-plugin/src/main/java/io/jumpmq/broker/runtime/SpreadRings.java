package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.delivery.RingShares;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells the queues of the rings that have {@code x-spread-consumers} their {@linkplain RingShares.Place places}. It reads those rings
 * after the catalog has changed, but at most four times a second, so a series of binds costs few readings. It does nothing while no ring has the setting. It
 * runs on the catalog's loop.
 *
 * <p>It also gives those queues a single active consumer. A bound queue gets that at once, before its first message. A queue that
 * leaves the ring keeps it for its backlog.
 */
public final class SpreadRings {
    private static final long READ_INTERVAL_MILLIS = 250;

    private final QueueContext context;

    /** The virtual hosts that may have such a ring. */
    private final Set<String> vhosts = new LinkedHashSet<>();

    private Map<ExchangeRecord, RingShares> shares = Map.of();
    private volatile Map<QueueRecord, RingShares.Place> places = Map.of();
    private final Set<QueueRecord> singleActive = new LinkedHashSet<>();
    private boolean isReadScheduled;
    private long nextReadMillis;

    SpreadRings(QueueContext context) {
        this.context = context;
    }

    public void applied(Change change) {
        Catalog catalog = context.commands().catalog();
        ChangedSettings.exchanges(change, catalog)
                .filter(ExchangeRecord::spreadsConsumers)
                .forEach(ring -> {
                    vhosts.add(ring.vhost());
                    RingTopology.boundQueues(ring).forEach(queue -> setSingleActive(queue, true));
                });
        if (change instanceof Change.BindingAdded bound
                && bound.kind() == DestinationKind.QUEUE
                && vhosts.contains(bound.vhost())) {
            VirtualHost vhost = catalog.requireVhost(bound.vhost());
            if (vhost.requireExchange(bound.source()).spreadsConsumers()) {
                setSingleActive(vhost.requireQueue(bound.destination()), true);
            }
        }
        if (!vhosts.isEmpty() && !isReadScheduled) {
            isReadScheduled = true;
            Loop loop = context.commands().loop();
            loop.schedule(this::read, Math.max(0, nextReadMillis - loop.nowMillis()));
        }
    }

    /** Null unless a ring spreads the queue's consumers. Any thread may call it. */
    public RingShares.@Nullable Place placeOf(QueueRecord queue) {
        return places.get(queue);
    }

    private void read() {
        isReadScheduled = false;
        nextReadMillis = context.commands().loop().nowMillis() + READ_INTERVAL_MILLIS;
        Catalog catalog = context.commands().catalog();
        Map<ExchangeRecord, RingShares> nextShares = new HashMap<>();
        Map<QueueRecord, RingShares.Place> next = new LinkedHashMap<>();
        Set<QueueRecord> nextSingleActive = new LinkedHashSet<>();
        for (String name : List.copyOf(vhosts)) {
            VirtualHost vhost = catalog.vhost(name);
            if (vhost == null || vhost.exchanges().stream().noneMatch(ExchangeRecord::spreadsConsumers)) {
                vhosts.remove(name);
            } else {
                RingTopology topology = new RingTopology(vhost);
                nextSingleActive.addAll(topology.queuesLeavingSpreadRings());
                topology.spreadQueues().forEach((ring, weights) -> {
                    nextShares.put(ring, sharesOf(ring, weights));
                    place(weights.keySet(), nextShares.get(ring), waitTimeoutMillis(topology, ring), next);
                });
            }
        }
        shares = nextShares;
        nextSingleActive.addAll(next.keySet());
        nextSingleActive.forEach(queue -> setSingleActive(queue, true));
        publish(next);
        List.copyOf(singleActive).forEach(queue -> setSingleActive(queue, nextSingleActive.contains(queue)));
    }

    private void setSingleActive(QueueRecord queue, boolean on) {
        if (!queue.settings().singleActiveConsumer() && (on ? singleActive.add(queue) : singleActive.remove(queue))) {
            queue.giveSingleActiveConsumer(on);
            tell(queue);
        }
    }

    private void tell(QueueRecord queue) {
        RunningQueue leader = context.queues().running(queue);
        if (leader != null) {
            leader.placeChanged();
        }
    }

    /** An unchanged ring keeps its object, so that its queues notice nothing. */
    private RingShares sharesOf(ExchangeRecord ring, Map<QueueRecord, Integer> weights) {
        Map<String, Integer> byName = new LinkedHashMap<>();
        weights.forEach((queue, weight) -> byName.put(queue.name(), weight));
        RingShares next = new RingShares(byName, context.queues().capacities().spread());
        RingShares last = shares.get(ring);
        return last != null && last.isLike(next) ? last : next;
    }

    private static long waitTimeoutMillis(RingTopology topology, ExchangeRecord ring) {
        RingOrdering ordering = ring.ordering();
        return ordering != null && topology.isWaiting(ring) ? ordering.timeoutMillis() : 0;
    }

    private static void place(
            Set<QueueRecord> queues, RingShares ring, long waitTimeoutMillis, Map<QueueRecord, RingShares.Place> into) {
        int index = 0;
        for (QueueRecord queue : queues) {
            into.put(queue, new RingShares.Place(ring, index++, waitTimeoutMillis));
        }
    }

    private void publish(Map<QueueRecord, RingShares.Place> next) {
        Map<QueueRecord, RingShares.Place> last = places;
        places = next;
        Set<QueueRecord> all = new LinkedHashSet<>(last.keySet());
        all.addAll(next.keySet());
        for (QueueRecord queue : all) {
            if (!Objects.equals(last.get(queue), next.get(queue))) {
                tell(queue);
            }
        }
    }
}
