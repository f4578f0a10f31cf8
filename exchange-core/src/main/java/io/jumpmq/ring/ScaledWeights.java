package io.jumpmq.ring;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Wanted weights, scaled to a ring's present sum. A change that keeps the sum moves only the keys that must move: the
 * number of buckets stays the same, so every key stays in its bucket, and only the buckets that shrinking destinations
 * give up get a new owner.
 *
 * <p>Each weight is its exact value, rounded down or up by the method of the largest remainder. The present weights are
 * whole numbers, so rounding never takes a key from a destination whose share does not shrink.
 *
 * @param wanted every destination's weight before scaling
 * @param weights every destination's weight after scaling. Use them only if {@code fit} is {@link Fit#FITS}
 * @param roundingError the largest difference between a destination's share and its wanted share, as a fraction of the
 *     wanted share
 */
public record ScaledWeights<D>(Map<D, Integer> wanted, Map<D, Integer> weights, double roundingError, Fit fit) {
    /** The largest acceptable {@link #roundingError}. Exact values of 10 or more always stay below it. */
    public static final double MAX_ROUNDING_ERROR = 0.1;

    /** Whether the ring can take the scaled weights. */
    public enum Fit {
        FITS,

        /** The rounding error exceeds {@link #MAX_ROUNDING_ERROR}, as it does if a wanted weight is rounded to 0. */
        RING_TOO_SMALL,

        /** A scaled weight exceeds {@link Ring#MAX_WEIGHT}. */
        WEIGHT_TOO_LARGE,

        /** The ring has no capacity to grow before it shrinks, which {@link RingPlan} needs to move the fewest keys. */
        RING_TOO_LARGE
    }

    public ScaledWeights {
        wanted = Collections.unmodifiableMap(new LinkedHashMap<>(wanted));
        weights = Collections.unmodifiableMap(new LinkedHashMap<>(weights));
    }

    /**
     * Scales weights to the sum of the present ones. If the ring is empty before or after the change, every key moves
     * anyway, and the weights stay as they are wanted.
     *
     * @param named the wanted weights, with 0 to remove a destination. Any other destination counts with its present
     *     weight
     * @throws IllegalArgumentException if a named weight is not in 0…{@value Ring#MAX_WEIGHT}
     */
    public static <D> ScaledWeights<D> of(Map<D, Integer> present, Map<D, Integer> named) {
        named.values().stream().filter(weight -> weight != 0).forEach(Ring::requireWeight);
        Map<D, Integer> wanted = new LinkedHashMap<>(present);
        wanted.putAll(named);
        long sum = sum(present);
        long wantedSum = sum(wanted);
        if (sum == 0 || wantedSum == 0) {
            return new ScaledWeights<>(wanted, wanted, 0, Fit.FITS);
        }
        Map<D, Integer> weights = rounded(present, wanted);
        double error = 0;
        for (Map.Entry<D, Integer> one : wanted.entrySet()) {
            long exact = one.getValue() * sum; // In units of 1/wantedSum.
            if (exact > 0) {
                long difference = Math.abs(weights.getOrDefault(one.getKey(), 0) * wantedSum - exact);
                error = Math.max(error, (double) difference / exact);
            }
        }
        return new ScaledWeights<>(wanted, weights, error, fit(present, weights, error));
    }

    /**
     * Among equal remainders, a destination that already has the higher weight is rounded up first. That moves fewer
     * keys, and makes a second scaling of the same wanted weights change nothing.
     */
    private static <D> Map<D, Integer> rounded(Map<D, Integer> present, Map<D, Integer> wanted) {
        long sum = sum(present);
        long wantedSum = sum(wanted);
        Map<D, Integer> weights = new LinkedHashMap<>();
        wanted.forEach((destination, weight) -> weights.put(destination, (int) (weight * sum / wantedSum)));
        Comparator<D> largestRemainder = Comparator.<D>comparingLong(
                        one -> wanted.getOrDefault(one, 0) * sum % wantedSum)
                .thenComparing(one -> present.getOrDefault(one, 0) > weights.getOrDefault(one, 0))
                .reversed();
        wanted.keySet().stream()
                .sorted(largestRemainder)
                .limit(sum - sum(weights))
                .toList()
                .forEach(destination -> weights.merge(destination, 1, Integer::sum));
        return weights;
    }

    private static <D> Fit fit(Map<D, Integer> present, Map<D, Integer> weights, double roundingError) {
        long growth = weights.entrySet().stream()
                .mapToLong(one -> Math.max(0, one.getValue() - present.getOrDefault(one.getKey(), 0)))
                .sum();
        if (Collections.max(weights.values()) > Ring.MAX_WEIGHT) {
            return Fit.WEIGHT_TOO_LARGE;
        } else if (sum(present) + growth > Ring.MAX_BUCKETS) {
            return Fit.RING_TOO_LARGE;
        }
        return roundingError > MAX_ROUNDING_ERROR ? Fit.RING_TOO_SMALL : Fit.FITS;
    }

    private static long sum(Map<?, Integer> weights) {
        return weights.values().stream().mapToLong(Integer::longValue).sum();
    }
}
