package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.stats.report.Chart;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * H₀: for each kind of key ({@link KeyFamily}), a key goes to each bucket with the same probability, so that a
 * destination's share is proportional to its weight. {@link ErrorBudget#UNIFORMITY} bounds the probability of any false
 * rejection in this class, over all algorithms, bucket counts, weights and kinds of key.
 */
class UniformityTest {
    private static final int[] BUCKET_COUNTS = IntStream.concat(
                    IntStream.rangeClosed(2, 20), IntStream.of(48, 480, 4_800))
            .toArray();

    private static final int SAMPLE = 1 << 20;

    /**
     * The smaller sample size for the {@code rabbitmq} algorithm. That algorithm reduces every key to one of 2²¹ seeds,
     * which do not divide evenly among the buckets. With 4,800 buckets, a million keys are enough to reveal this bias
     * (chi-squared 7,171 on 4,799 degrees of freedom), so this sample is much smaller. {@link RabbitmqLimitTest}
     * demonstrates the bias.
     */
    private static final int RABBITMQ_SAMPLE = 100_000;

    private static final int POWER_BUCKETS = 48;
    private static final double POWER = 0.99;
    private static final double EXCESS = 0.01;
    private static final Set<KeyFamily> NUMBERED = EnumSet.of(KeyFamily.ORDER, KeyFamily.BIG_ENDIAN);

    @Test
    void everyAlgorithmSpreadsEveryFamilyEvenlyAtAllSizesAndWeights() {
        int[][] weights = {{1, 1, 2, 2}, {10, 20}, randomWeights(12, 1), randomWeights(40, 2)};
        Holm holm = new Holm();
        for (KeyFamily family : KeyFamily.values()) {
            for (HashAlgorithm algorithm : HashAlgorithm.values()) {
                long[] hashes = BucketCounts.hashes(algorithm, family, 0, sampleOf(algorithm));
                String name = algorithm + ", " + family + ", ";
                for (int buckets : BUCKET_COUNTS) {
                    long[] counts = BucketCounts.of(hashes, algorithm::bucket, buckets);
                    holm.add(
                            name + buckets + " buckets",
                            GoodnessOfFit.uniform(counts).pValue());
                }
                for (int[] owned : weights) {
                    GoodnessOfFit fit = GoodnessOfFit.of(byOwner(algorithm, hashes, owned), BucketCounts.shares(owned));
                    holm.add(
                            name + "weights "
                                    + IntStream.of(owned).boxed().limit(6).toList(),
                            fit.pValue());
                }
            }
        }
        holm.report(
                        "uniformity",
                        "Chi-squared, all algorithms, sizes, weights and key families",
                        ErrorBudget.UNIFORMITY / 2)
                .with(charts(weights[2]))
                .line("Sample: %,d keys each, %,d for rabbitmq.", SAMPLE, RABBITMQ_SAMPLE)
                .publish();
        assertThat(holm.rejected(ErrorBudget.UNIFORMITY / 2)).isEmpty();
    }

    /** The shares of 48 equal queues, and of weighted ones, in the samples of one key family. */
    private static List<Chart> charts(int[] weighted) {
        List<Chart> charts = new ArrayList<>();
        for (int[] weights : List.of(IntStream.generate(() -> 1).limit(48).toArray(), weighted)) {
            for (HashAlgorithm algorithm : HashAlgorithm.values()) {
                long[] hashes = BucketCounts.hashes(algorithm, KeyFamily.ORDER, 0, sampleOf(algorithm));
                IntSummaryStatistics range = IntStream.of(weights).summaryStatistics();
                String caption = String.format(
                        Locale.ROOT,
                        "%s: %,d keys on %d queues of weight %s",
                        algorithm,
                        hashes.length,
                        weights.length,
                        range.getMax() == 1 ? "1" : range.getMin() + " to " + range.getMax());
                charts.add(Chart.shares(caption, byOwner(algorithm, hashes, weights), BucketCounts.shares(weights)));
            }
        }
        return charts;
    }

    private static int sampleOf(HashAlgorithm algorithm) {
        return algorithm == HashAlgorithm.RABBITMQ ? RABBITMQ_SAMPLE : SAMPLE;
    }

    private static long[] byOwner(HashAlgorithm algorithm, long[] hashes, int[] weights) {
        return BucketCounts.byOwner(
                BucketCounts.of(hashes, algorithm::bucket, IntStream.of(weights).sum()), weights);
    }

    /** Consecutive numbers differ in the fewest bits, so they are the hardest keys for a hash. */
    @Test
    void noBucketOf48IsEvenOnePercentTooHeavy() {
        assertNoHeavyBucket("power-48", NUMBERED);
    }

    @Test
    @Tag("sweep")
    void noBucketOf48IsEvenOnePercentTooHeavyWithOtherKeys() {
        assertNoHeavyBucket("power-48-other-keys", EnumSet.complementOf(EnumSet.copyOf(NUMBERED)));
    }

    /** The sample is large enough to detect an excess of 1 % in one of 48 buckets with probability 0.99. */
    private static void assertNoHeavyBucket(String name, Set<KeyFamily> families) {
        int cases = KeyFamily.values().length * 2;
        // The strictest significance level that Holm's method gives a case.
        double alpha = ErrorBudget.UNIFORMITY / 2 / cases;
        double effect = Power.effectOfOneHeavyBucket(POWER_BUCKETS, EXCESS);
        long sample = Power.sampleSize(POWER_BUCKETS - 1, alpha, POWER, effect);
        Holm holm = new Holm();
        for (KeyFamily family : families) {
            long[][] counts = BucketCounts.of(
                    HashAlgorithm.JUMP,
                    family,
                    0,
                    sample,
                    POWER_BUCKETS,
                    HashAlgorithm.JUMP::bucket,
                    HashAlgorithm.JUMP_BACK::bucket);
            holm.add("jump, " + family, GoodnessOfFit.uniform(counts[0]).pValue());
            holm.add("jump-back, " + family, GoodnessOfFit.uniform(counts[1]).pValue());
        }
        // The two tests share their error rate, in proportion to their cases.
        holm.report(name, "48 buckets, a 1 % excess on one would be found", alpha * holm.size())
                .line("Sample: %,d keys per family, for power %.2f at level %.1e.", sample, POWER, alpha)
                .publish();
        assertThat(holm.rejected(alpha * holm.size())).isEmpty();
    }

    /** Corner cases of the hash itself, among them those where {@code Math.abs} and {@code %} go wrong. */
    @Test
    void everyHashHasABucketInRange() {
        long[] hashes = {
            0, 1, -1, Long.MIN_VALUE, Long.MAX_VALUE, Integer.MIN_VALUE, Integer.MAX_VALUE, 1L << 31, -1L << 32
        };
        for (HashAlgorithm algorithm : HashAlgorithm.values()) {
            for (int buckets : new int[] {1, 2, 3, 48, 1 << 24, Integer.MAX_VALUE}) {
                for (long hash : hashes) {
                    assertThat(algorithm.bucket(hash, buckets)).isBetween(0, buckets - 1);
                }
            }
        }
    }

    private static int[] randomWeights(int count, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        return random.ints(count, 1, 101).toArray();
    }
}
