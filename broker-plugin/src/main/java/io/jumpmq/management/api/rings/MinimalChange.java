package io.jumpmq.management.api.rings;

import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.ScaledWeights;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Decides a change with the option {@code --minimal}: its {@link ScaledWeights}, whether the ring can take them, and which
 * alternative there is. {@link MinimalReport} puts the result into words. The HTTP API and the command line share both.
 *
 * @param <D> how the ring identifies a destination
 */
public final class MinimalChange<D> {
    /** The field of a request that asks for such a change. */
    static final String FIELD = "minimal";

    /** A ring that is too small should be enlarged until its smallest weight is at least this. */
    private static final int RECOMMENDED_WEIGHT = 100;

    /** Weights that are large enough for {@code --minimal}, and the factor that has enlarged them. */
    record Enlargement<D>(int factor, Map<D, Integer> weights) {}

    private final RingState<D> before;
    private final Map<D, Integer> present;
    private final Map<D, Integer> named;
    private final ScaledWeights<D> scaled;

    /** Scales the {@code named} weights, together with the present weights of all other destinations. */
    public MinimalChange(RingState<D> before, Map<D, Integer> named) {
        this.before = before;
        this.present = before.weights();
        this.named = named;
        this.scaled = ScaledWeights.of(present, named);
    }

    /** Every destination's scaled weight. */
    public Map<D, Integer> weights() {
        return scaled.weights();
    }

    /** Whether the change gives a destination another weight. */
    public boolean changes(D destination) {
        return !present.getOrDefault(destination, 0).equals(weights().get(destination));
    }

    /** Whether the change leads to exactly the weights that this ring has. */
    public boolean leadsTo(RingState<D> ring) {
        Map<D, Integer> remaining = new LinkedHashMap<>(weights());
        remaining.values().removeIf(weight -> weight == 0);
        return scaled.fit() == ScaledWeights.Fit.FITS && remaining.equals(ring.weights());
    }

    /**
     * Whether the wanted shares depend on the weights of destinations that were not named. The same request then means
     * other shares once those weights have been scaled.
     */
    public boolean isRelative() {
        return !onlyRemoves() && !named.keySet().containsAll(present.keySet());
    }

    /** Whether the change only takes destinations off the ring. */
    boolean onlyRemoves() {
        return named.values().stream().allMatch(weight -> weight == 0);
    }

    RingState<D> before() {
        return before;
    }

    ScaledWeights<D> scaled() {
        return scaled;
    }

    /** The weights as the request names them. */
    Map<D, Integer> named() {
        return named;
    }

    /** Every destination's weight before the change. */
    Map<D, Integer> present() {
        return present;
    }

    /** The destinations whose scaled weights exceed the largest one that a ring allows. */
    Stream<D> tooHeavy() {
        return weights().entrySet().stream()
                .filter(one -> one.getValue() > Ring.MAX_WEIGHT)
                .map(Map.Entry::getKey);
    }

    /**
     * Larger weights for a ring that is too small; empty if the limits allow none that are large enough. Before a mere
     * removal, it enlarges the present weights, because setting a weight to 0 would not replace {@code ring drain}.
     */
    Optional<Enlargement<D>> enlargement() {
        Map<D, Integer> larger = new LinkedHashMap<>(onlyRemoves() ? present : scaled.wanted());
        int factor = factor(larger);
        larger.replaceAll((destination, weight) -> weight * factor);
        return factor == 1 || (onlyRemoves() && ScaledWeights.of(larger, named).fit() != ScaledWeights.Fit.FITS)
                ? Optional.empty()
                : Optional.of(new Enlargement<>(factor, larger));
    }

    /** The power of ten that brings the smallest weight to the recommended one, as far as a ring's limits allow. */
    private static int factor(Map<?, Integer> weights) {
        IntSummaryStatistics sizes = weights.values().stream()
                .mapToInt(Integer::intValue)
                .filter(weight -> weight > 0)
                .summaryStatistics();
        int factor = 1;
        while (sizes.getMin() * factor < RECOMMENDED_WEIGHT
                && sizes.getMax() * factor * 10 <= Ring.MAX_WEIGHT
                && sizes.getSum() * factor * 10 <= Ring.MAX_BUCKETS) {
            factor *= 10;
        }
        return factor;
    }

    /**
     * The share of all keys that would move if the ring got these weights without scaling.
     *
     * @param reserveBuckets called with the size of the ring that is built to compute it
     */
    double cost(Map<D, Integer> weights, LongConsumer reserveBuckets) {
        reserveBuckets.accept(before.bucketCount()
                + weights.values().stream().mapToLong(Integer::longValue).sum());
        return RingPlan.of(before, weights).change().movement().total();
    }
}
