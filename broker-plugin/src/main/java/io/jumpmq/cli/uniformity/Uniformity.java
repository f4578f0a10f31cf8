package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.common.UsageException;
import io.jumpmq.metrics.ChiSquared;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Do keys spread over destinations as their shares say? Pearson's chi-squared test over distinct keys: the same key
 * always goes to the same place, so a repeated one tells nothing new.
 *
 * @param destinations at least two
 * @param keys distinct keys, or messages, in all
 * @param repeated keys that came again, and were not counted
 * @param statistic Σ (observed − expected)² / expected
 * @param pValue the probability of so large a statistic if the shares are true
 * @param cramersV effect size: √(statistic / (keys · (destinations − 1))), 0 even, 1 all keys in one place
 * @param maxToMean the largest ratio of observed to expected
 * @param alpha the level below which a p-value is a no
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

    /** Where keys went, and how many of them should have. */
    record Destination(String name, long observed, double expected) {
        /** Divides the sum of the counts by the weights. */
        static List<Destination> of(List<String> names, long[] counts, int[] weights) {
            long total = Arrays.stream(counts).sum();
            long buckets = Arrays.stream(weights).asLongStream().sum();
            return IntStream.range(0, counts.length)
                    .mapToObj(i -> new Destination(names.get(i), counts[i], (double) total * weights[i] / buckets))
                    .toList();
        }

        /** What it got, as a multiple of its share. */
        double load() {
            return observed / expected;
        }
    }

    /**
     * Tests counts against weights.
     *
     * @throws UsageException when there are too few destinations or keys for an answer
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
