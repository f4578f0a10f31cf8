package io.jumpmq.broker.queue.settings;

import java.math.BigDecimal;
import java.util.Collection;
import java.util.OptionalInt;

/**
 * The weights of an elastic queue's members: whole numbers, or fractions from 0.01 to 0.99. A weight is stored in an
 * {@code int}, because the catalog's encoding cannot change. A fraction is stored as a negative number of hundredths,
 * so 0.25 is -25.
 *
 * <p>The {@code Assignment} of buckets to members takes only whole weights. So while a queue has a fractional weight,
 * its <i>scale</i> is 100, and all weights in its assignment are multiplied by that.
 */
public final class Weights {
    /** The valid weights, in words. */
    public static final String RANGE =
            "a whole number from 1 to " + MemberOptions.MAX_WEIGHT + " or a fraction from 0.01 to 0.99";

    private static final int HUNDREDTHS = 100;

    private Weights() {}

    /** The weight with this value; empty if that is not in the {@link #RANGE}. */
    public static OptionalInt of(BigDecimal value) {
        try {
            boolean isFraction = value.compareTo(BigDecimal.ONE) < 0;
            int weight = isFraction ? -value.scaleByPowerOfTen(2).intValueExact() : value.intValueExact();
            return value.signum() > 0 && isValid(weight) ? OptionalInt.of(weight) : OptionalInt.empty();
        } catch (ArithmeticException e) {
            return OptionalInt.empty();
        }
    }

    public static boolean isValid(int weight) {
        return weight > -HUNDREDTHS && weight != 0 && weight <= MemberOptions.MAX_WEIGHT;
    }

    public static boolean isFraction(int weight) {
        return weight < 0;
    }

    /** A weight as an {@link Integer}, or as a {@link Double} if it is a fraction. */
    public static Number valueOf(int weight) {
        return isFraction(weight) ? (Number) (-weight / (double) HUNDREDTHS) : (Number) weight;
    }

    /** The factor that turns these weights into whole numbers: 100 if any is a fraction, otherwise 1. */
    public static int scaleOf(Collection<Integer> weights) {
        return weights.stream().anyMatch(Weights::isFraction) ? HUNDREDTHS : 1;
    }

    /**
     * Converts a weight to the whole number that the {@code Assignment} uses, by multiplying it by the scale. At the
     * scale 100, a weight above 100 counts as 100.
     */
    public static int scaled(int weight, int scale) {
        return isFraction(weight)
                ? Math.max(1, -weight * scale / HUNDREDTHS)
                : Math.min(MemberOptions.MAX_WEIGHT, weight * scale);
    }

    /** The inverse of {@link #scaled}. */
    public static int unscaled(int number, int scale) {
        return number < scale ? -number : number / scale;
    }
}
