package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks after each log entry on each node that every bucket belongs to a binding, that a pinned destination has its pinned weight or none, and that all nodes have equal rings
 * at equal indexes.
 */
final class RingInvariants {
    private record Version(long epoch, long digest) {}

    private final Map<Long, Map<String, Version>> ringsByIndex = new HashMap<>();
    private final Set<String> exempt = new HashSet<>();
    private final Consumer<String> violated;

    RingInvariants(Consumer<String> violated) {
        this.violated = violated;
    }

    /** Stops checking a node whose rings a test damages on purpose. */
    void exempt(String node) {
        exempt.add(node);
    }

    void applied(String node, long index, Catalog catalog) {
        if (exempt.contains(node)) {
            return;
        }
        Map<String, Version> rings = new HashMap<>();
        for (VirtualHost vhost : catalog.vhosts()) {
            for (ExchangeRecord exchange : vhost.exchanges()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    RingState<RingMember> ring = router.state();
                    rings.put(vhost.name() + exchange.name(), new Version(ring.epoch(), Rings.digest(ring)));
                    expect(node, index, buckets(ring), weights(catalog, vhost, exchange));
                    Map<String, Integer> pinned = buckets(ring);
                    vhost.ringWeights()
                            .pins(exchange.name())
                            .forEach(pin -> pinned.replace(pin.destination(), pin.weight()));
                    expect(node, index, buckets(ring), pinned);
                }
            }
        }
        expect(node, index, rings, ringsByIndex.computeIfAbsent(index, unused -> rings));
    }

    private void expect(String node, long index, Map<String, ?> found, Map<String, ?> expected) {
        if (!found.equals(expected)) {
            violated.accept(node + " has " + found + " at entry " + index + ", and not " + expected);
        }
    }

    private static Map<String, Integer> buckets(RingState<RingMember> ring) {
        Map<String, Integer> buckets = new HashMap<>();
        ring.forEachRun((member, length) -> buckets.merge(member.destination().name(), length, Integer::sum));
        return buckets;
    }

    private static Map<String, Integer> weights(Catalog catalog, VirtualHost vhost, ExchangeRecord exchange) {
        Map<String, Integer> weights = new HashMap<>();
        for (Change.BindingAdded binding : catalog.bindings(vhost)) {
            if (binding.source().equals(exchange.name())) {
                weights.merge(binding.destination(), Integer.valueOf(binding.key()), Integer::sum);
            }
        }
        return weights;
    }
}
