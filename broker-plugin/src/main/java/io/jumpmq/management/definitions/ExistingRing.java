package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RingWeight;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A ring before an import, with the weights that operators have set on it. It is empty if the import declares the ring. */
final class ExistingRing {
    private final RingState<ObjectName> state;
    private final Map<ObjectName, Integer> weights;
    private final Map<ObjectName, RingWeight> ringWeights;
    private final List<ObjectName> retiring;

    private ExistingRing(
            RingState<ObjectName> state, Map<ObjectName, RingWeight> ringWeights, List<ObjectName> retiring) {
        this.state = state;
        this.weights = state.weights();
        this.ringWeights = ringWeights;
        this.retiring = retiring;
    }

    static ExistingRing of(Catalog catalog, ObjectName ring) {
        VirtualHost vhost = catalog.vhost(ring.vhost());
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(ring.name());
        if (vhost == null || exchange == null || !exchange.hasRing()) {
            return new ExistingRing(RingState.empty(HashAlgorithm.JUMP), Map.of(), List.of());
        }
        Map<ObjectName, RingWeight> set = new LinkedHashMap<>();
        vhost.ringWeights()
                .of(ring.name())
                .forEach(one -> set.put(new ObjectName(ring.vhost(), one.kind(), one.destination()), one));
        ConsistentHashRouter router = Rings.require(vhost, ring.name());
        return new ExistingRing(
                EditedRing.stateOf(ring.vhost(), Rings.array(router.state())),
                set,
                vhost.retirements().of(ring.name()).stream()
                        .map(one -> new ObjectName(ring.vhost(), DestinationKind.QUEUE, one.queue()))
                        .toList());
    }

    RingState<ObjectName> state() {
        return state;
    }

    boolean isEmpty() {
        return weights.isEmpty();
    }

    long epoch() {
        return state.epoch();
    }

    /** A destination's weight; 0 if it is not bound. */
    int weight(ObjectName destination) {
        return weights.getOrDefault(destination, 0);
    }

    Optional<Integer> pin(ObjectName destination) {
        return Optional.ofNullable(ringWeights.get(destination))
                .filter(RingWeight::pinned)
                .map(RingWeight::operatorWeight);
    }

    /** Whether a destination has the weight that an operator has set. */
    boolean hasOperatorsWeight(ObjectName destination) {
        RingWeight set = ringWeights.get(destination);
        return set != null && set.hasOperatorWeight() && set.operatorWeight() == weight(destination);
    }

    /** Whether a destination has the weight that an operator has set, and a binding's key repeats it. */
    boolean hasOperatorsWeight(ObjectName destination, String key) {
        return weight(destination) > 0
                && hasOperatorsWeight(destination)
                && key.equals(Integer.toString(weight(destination)));
    }

    /** Describes the first pin that neither a file's buckets nor its bindings agree with. */
    Optional<String> contradictedPin(Map<ObjectName, Integer> buckets, Map<ObjectName, Integer> bound) {
        return buckets.keySet().stream()
                .flatMap(destination -> pin(destination)
                        .filter(pin -> !pin.equals(buckets.get(destination)) && !pin.equals(bound.get(destination)))
                        .map(pin -> "the weight of '" + destination.name() + "' is pinned at " + pin)
                        .stream())
                .findFirst();
    }

    /** Whether another ring has all its destinations. */
    boolean isWithin(RingState<ObjectName> other) {
        return other.weights().keySet().containsAll(weights.keySet());
    }

    /** The first of its retiring queues that another ring has. Restoring that ring would cancel the retirement. */
    Optional<ObjectName> retiringIn(RingState<ObjectName> other) {
        return retiring.stream().filter(other.weights()::containsKey).findFirst();
    }

    boolean isRetiring(ObjectName destination) {
        return retiring.contains(destination);
    }
}
