package io.jumpmq.management.api.rings;

import io.jumpmq.broker.exchange.HotKeys;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.rings.document.DestinationState;
import io.jumpmq.management.api.rings.document.KeyTraffic;
import io.jumpmq.management.api.rings.document.Load;
import io.jumpmq.management.api.rings.document.StatusDocument;
import io.jumpmq.management.api.rings.document.WorstProblem;
import io.jumpmq.metrics.ChiSquared;
import io.jumpmq.ring.RingState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Compares a ring's {@link RingTraffic} with its weights, for its status. */
final class RingObservations {
    private static final double ALPHA = 0.001;

    private final RingState<RingMember> state;
    private final RingTraffic traffic;
    private final RingDeadEnds deadEnds;
    private final Map<RingMember, Integer> weights;
    private final long routed;
    private final long sampledKeys;

    /** How many of the sampled keys the ring routes to each destination. */
    private final Map<RingMember, Long> sampled = new HashMap<>();

    RingObservations(RingState<RingMember> state, RingTraffic traffic, RingDeadEnds deadEnds) {
        this.state = state;
        this.traffic = traffic;
        this.deadEnds = deadEnds;
        this.weights = state.weights();
        this.routed = weights.keySet().stream().mapToLong(traffic::routed).sum();
        for (long hash : traffic.keys().hashes()) {
            RingMember member = state.destinationOf(hash);
            if (member != null) {
                sampled.merge(member, 1L, Long::sum);
            }
        }
        this.sampledKeys = sampled.values().stream().mapToLong(Long::longValue).sum();
    }

    long routed() {
        return routed;
    }

    long unroutable() {
        return traffic.unroutable()
                + weights.keySet().stream().mapToLong(deadEnds::unroutable).sum();
    }

    long sampledKeys() {
        return sampledKeys;
    }

    KeyTraffic keys() {
        return traffic.document(state);
    }

    StatusDocument.Destination destination(
            RingMember member, DestinationState condition, @Nullable WorstProblem worst) {
        int weight = weights.getOrDefault(member, 0);
        return new StatusDocument.Destination(
                condition,
                weight,
                RingDocuments.share(weight, state),
                traffic.routed(member),
                share(traffic.routed(member), routed),
                deadEnds.unroutable(member),
                deadEnds.isDeadEnd(member),
                sampled(member),
                share(sampled(member), sampledKeys),
                worst);
    }

    private long sampled(RingMember member) {
        return sampled.getOrDefault(member, 0L);
    }

    private static @Nullable Double share(long part, long total) {
        return total == 0 ? null : (double) part / total;
    }

    StatusDocument.Uniformity uniformity() {
        try {
            ChiSquared test = ChiSquared.of(
                    weights.keySet().stream().mapToLong(this::sampled).toArray(), weightArray());
            return new StatusDocument.Uniformity(
                    test.statistic(),
                    test.degreesOfFreedom(),
                    test.pValue(),
                    test.cramersV(),
                    test.maxToMean(),
                    ALPHA,
                    test.pValue() >= ALPHA ? "uniform" : "not uniform");
        } catch (IllegalArgumentException e) { // There are too few keys or destinations for the test.
            return new StatusDocument.Uniformity(null, null, null, null, null, ALPHA, "too few keys");
        }
    }

    Load load() {
        List<RingMember> members = List.copyOf(weights.keySet());
        RingLoad load = RingLoad.of(members.stream().mapToLong(traffic::routed).toArray(), weightArray());
        for (HotKeys.HotKey hot : traffic.hotKeys()) {
            RingMember member = state.destinationOf(hot.hash());
            if (member != null) {
                load = load.withHotKey(
                        members.indexOf(member),
                        hot.share(),
                        RingDocuments.share(weights.getOrDefault(member, 0), state));
            }
        }
        return load.document(i -> Documents.name(members.get(i).destination()));
    }

    private int[] weightArray() {
        return weights.values().stream().mapToInt(Integer::intValue).toArray();
    }
}
