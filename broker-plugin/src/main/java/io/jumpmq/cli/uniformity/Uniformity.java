package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.common.UsageException;
import io.jumpmq.metrics.ChiSquared;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Tests whether keys spread over destinations according to their weights. It is Pearson's chi-squared test over
 * distinct keys, because a repeated key always goes to the same destination and adds no information.
 *
 * @param destinations at least two
 * @param keys the total number of distinct keys, or of messages
 * @param repeated the number of repeated keys, which were not counted
 * @param statistic Σ (observed − expected)² / expected
 * @param pValue the probability of so large a statistic if the shares are true
 * @param cramersV the effect size √(statistic / (keys · (destinations − 1))): 0 if even; with equal weights, 1 if all
 *     keys have one destination
 * @param maxToMean the largest ratio of observed to expected
 * @param alpha the significance level; a lower p-value fails the test
 */
public record Uniformity(
        Unit unit,
        List<Destination> destinations,
        long keys,
        long repeated,
        double statistic,
        int degreesOfFreedom,
        double pValue,
        double cramersV,
        double maxToMean,
        double alpha) {

    /** What was counted. Messages that were found in queues may repeat their keys. */
    enum Unit {
        KEYS,
        MESSAGES;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A destination's observed and expected number of keys. */
    record Destination(String name, long observed, double expected) {
        /** Derives the expected counts by dividing the total in proportion to the weights. */
        static List<Destination> of(List<String> names, long[] counts, int[] weights) {
            long total = Arrays.stream(counts).sum();
            long buckets = Arrays.stream(weights).asLongStream().sum();
            return IntStream.range(0, counts.length)
                    .mapToObj(i -> new Destination(names.get(i), counts[i], (double) total * weights[i] / buckets))
                    .toList();
        }

        /** The observed count as a multiple of the expected one. */
        double load() {
            return observed / expected;
        }
    }

    /**
     * Tests counts against weights.
     *
     * @throws UsageException if there are too few destinations or keys for the test
     */
    public static Uniformity of(List<String> names, long[] counts, int[] weights, long repeated, double alpha) {
        return of(Unit.KEYS, names, counts, weights, repeated, alpha);
    }

    static Uniformity of(Unit unit, List<String> names, long[] counts, int[] weights, long repeated, double alpha) {
        if (names.size() < 2) {
            throw new UsageException("the test needs at least two destinations");
        }
        long keys = 0;
        long buckets = 0;
        int min = Integer.MAX_VALUE;
        for (int i = 0; i < counts.length; i++) {
            keys += counts[i];
            buckets += weights[i];
            min = Math.min(min, weights[i]);
        }
        long needed = (long) Math.ceil(ChiSquared.MIN_EXPECTED * buckets / min);
        if (keys < needed) {
            throw new UsageException(
                    "too few " + unit + ": " + keys + (unit == Unit.KEYS ? " distinct" : "") + "; this test needs "
                            + needed + ", so that every destination expects " + (int) ChiSquared.MIN_EXPECTED);
        }
        ChiSquared test = ChiSquared.of(counts, weights);
        return new Uniformity(
                unit,
                Destination.of(names, counts, weights),
                keys,
                repeated,
                test.statistic(),
                test.degreesOfFreedom(),
                test.pValue(),
                test.cramersV(),
                test.maxToMean(),
                alpha);
    }

    public boolean isUniform() {
        return pValue >= alpha;
    }
}
