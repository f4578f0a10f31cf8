package io.jumpmq.management.api.rings;

import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.ScaledWeights;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Decides a change with the option {@code --minimal}: its {@link ScaledWeights}, and whether the ring can take
 * them. {@link MinimalReport} puts the result into words. The HTTP API and the command line share both.
 *
 * @param <D> how the ring identifies a destination
 */
public final class MinimalChange<D> {
    /** The field of a request that asks for such a change. */
    static final String FIELD = "minimal";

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
    private boolean onlyRemoves() {
        return named.values().stream().allMatch(weight -> weight == 0);
    }

    RingState<D> before() {
        return before;
    }

    ScaledWeights<D> scaled() {
        return scaled;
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
     * The share of all keys that would move if the ring got the named weights without scaling.
     *
     * @param reserveBuckets called with the size of the ring that is built to compute it
     */
    double unscaledCost(LongConsumer reserveBuckets) {
        reserveBuckets.accept(before.bucketCount()
                + named.values().stream().mapToLong(Integer::longValue).sum());
        return RingPlan.of(before, named).change().movement().total();
    }
}
