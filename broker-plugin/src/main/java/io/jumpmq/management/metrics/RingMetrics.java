package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.rings.RingDocuments;
import io.jumpmq.management.api.rings.RingLoad;
import io.jumpmq.management.api.rings.RingReachability;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.RingQueue;
import io.jumpmq.management.node.RingQueueLookup;
import io.jumpmq.metrics.ChiSquared;
import io.jumpmq.ring.RingState;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Metrics of rings and of their destinations. */
final class RingMetrics {
    /** The most destinations, over all rings, that get their own series. */
    private static final int MAX_MEMBERS = 1000;

    private final Node node;

    RingMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families) {
        int left = MAX_MEMBERS;
        int omitted = 0;
        RingReachability reachability = new RingReachability(node);
        RingOrderMetrics order = new RingOrderMetrics(node.broker(), families);
        for (VirtualHost vhost : node.broker().catalog().vhosts()) {
            order.add(vhost);
            for (ExchangeRecord exchange : vhost.exchanges()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    RingState<RingMember> state = router.state();
                    Map<RingMember, Integer> weights = state.weights();
                    ring(families, exchange, router, state, weights);
                    families.gauge(
                            "ring_down_ratio",
                            "Share of all keys whose destination this node cannot reach",
                            reachability.downShare(state),
                            "vhost",
                            exchange.vhost(),
                            "exchange",
                            exchange.name());
                    for (Map.Entry<RingMember, Integer> member : weights.entrySet()) {
                        if (left-- > 0) {
                            member(families, exchange, state, member.getKey(), member.getValue());
                        } else {
                            omitted++;
                        }
                    }
                }
            }
        }
        families.gauge("ring_destinations_omitted", "Destinations without series of their own", omitted);
        consumers(families);
    }

    /** The series of the ring queues that this node leads. Those without a consumer are the last to be omitted. */
    private void consumers(MetricFamilies families) {
        Collection<VirtualHost> vhosts = node.broker().catalog().vhosts();
        RingQueueLookup lookup = new RingQueueLookup(node);
        Map<List<Object>, RingQueue> listed = new LinkedHashMap<>();
        Consumer<RingQueue> list = one -> listed.putIfAbsent(List.of(one.ring(), one.queue()), one);
        Set<ExchangeRecord> rings = new LinkedHashSet<>();
        lookup.withBacklog(vhosts).filter(RingQueue::isUnserved).forEach(list);
        for (VirtualHost vhost : vhosts) {
            RingTopology topology = new RingTopology(vhost);
            for (ExchangeRecord ring : topology.rings()) {
                for (QueueRecord queue : topology.directQueues(ring).keySet()) {
                    if (node.broker().queues().runs(queue)) {
                        rings.add(ring);
                        if (listed.size() >= MAX_MEMBERS) {
                            break;
                        }
                        lookup.of(queue).forEach(list);
                    }
                }
            }
        }
        listed.values().forEach(one -> rings.add(one.ring()));
        rings.forEach(ring -> families.gauge(
                "ring_served_queues",
                "Queues of a ring that this node leads and that have a consumer",
                RingQueue.served(node, ring).count(),
                "vhost",
                ring.vhost(),
                "exchange",
                ring.name()));
        listed.values().stream()
                .limit(MAX_MEMBERS)
                .forEach(one -> families.gauge(
                        "ring_unserved_messages",
                        "Ready messages of a ring's queue that has had no consumer for 10 s",
                        one.isUnserved() ? one.figures().ready() : 0,
                        "vhost",
                        one.ring().vhost(),
                        "exchange",
                        one.ring().name(),
                        "queue",
                        one.queue().name()));
    }

    private void ring(
            MetricFamilies families,
            ExchangeRecord exchange,
            ConsistentHashRouter router,
            RingState<RingMember> state,
            Map<RingMember, Integer> weights) {
        String[] labels = {"vhost", exchange.vhost(), "exchange", exchange.name()};
        families.gauge("ring_epoch", "Changes of the ring", state.epoch(), labels);
        families.gauge("ring_buckets", "Buckets of the ring", state.bucketCount(), labels);
        families.gauge("ring_destinations", "Queues and exchanges on the ring", weights.size(), labels);
        families.counter(
                "ring_unroutable",
                "Messages published while the ring had no bindings",
                router.unroutable().total(),
                labels);
        families.counter(
                "ring_dropped_messages",
                "Published messages that the ring routed to an exchange, and that were dropped because they reached no queue",
                router.dropped().sum(),
                labels);
        families.gauge(
                "ring_distinct_keys",
                "Estimated number of distinct keys",
                router.keys().distinct(),
                labels);
        List<RingHistory.Entry> history = router.history();
        if (!history.isEmpty()) {
            families.gauge(
                    "ring_last_change_moved_ratio",
                    "Share of all keys that the last change has moved",
                    history.get(0).change().movement().total(),
                    labels);
            families.gauge(
                    "ring_last_change_timestamp_seconds",
                    "Time of the ring's last change",
                    history.get(0).atMillis() / 1000.0,
                    labels);
        }
        ChiSquared test = test(router, state, weights);
        if (test != null) {
            families.gauge(
                    "ring_chi_squared_p_value",
                    "P-value of the uniformity test on the sampled keys",
                    test.pValue(),
                    labels);
            families.gauge(
                    "ring_max_to_mean_ratio",
                    "Largest ratio of a destination's actual to expected share of keys",
                    test.maxToMean(),
                    labels);
        }
        RingLoad load = RingLoad.of(
                weights.keySet().stream()
                        .mapToLong(member -> member.routed().since(state.epoch()))
                        .toArray(),
                weights.values().stream().mapToInt(Integer::intValue).toArray());
        families.gauge(
                "ring_load_ratio",
                "Largest ratio of a destination's actual to expected share of messages since the ring's last change",
                load.ratio(),
                labels);
        families.gauge(
                "ring_hottest_key_ratio",
                "Estimated share of recent messages with the most frequent key",
                router.hotKeys().current().atLeast(0).stream()
                        .findFirst()
                        .map(hot -> hot.share())
                        .orElse(0.0),
                labels);
    }

    private static @Nullable ChiSquared test(
            ConsistentHashRouter router, RingState<RingMember> state, Map<RingMember, Integer> weights) {
        Map<RingMember, long[]> counts = new HashMap<>();
        weights.keySet().forEach(member -> counts.put(member, new long[1]));
        for (long hash : router.keys().hashes()) {
            RingMember member = state.destinationOf(hash);
            long[] count = member == null ? null : counts.get(member);
            if (count != null) {
                count[0]++;
            }
        }
        long[] observed = weights.keySet().stream()
                .mapToLong(member -> counts.getOrDefault(member, new long[1])[0])
                .toArray();
        try {
            return ChiSquared.of(
                    observed,
                    weights.values().stream().mapToInt(Integer::intValue).toArray());
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static void member(
            MetricFamilies families,
            ExchangeRecord exchange,
            RingState<RingMember> state,
            RingMember member,
            int weight) {
        String[] labels = {
            "vhost", exchange.vhost(),
            "exchange", exchange.name(),
            "destination", Documents.name(member.destination()),
            "destination_type", Documents.kind(member.destination())
        };
        families.gauge("ring_weight", "Buckets of a destination", weight, labels);
        families.gauge(
                "ring_expected_ratio",
                "Share of all keys that should go to a destination",
                RingDocuments.share(weight, state),
                labels);
        families.counter(
                "ring_routed",
                "Messages routed to a destination",
                member.routed().total(),
                labels);
        families.gauge(
                "ring_routed_since_change",
                "Messages routed to a destination since the ring's last change",
                member.routed().since(state.epoch()),
                labels);
    }
}
