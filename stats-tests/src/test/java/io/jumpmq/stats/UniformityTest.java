package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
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

    @Test
    void everyAlgorithmSpreadsEveryFamilyEvenlyAtAllSizesAndWeights() {
        int[][] weights = {{1, 1, 2, 2}, {10, 20}, randomWeights(12, 1), randomWeights(40, 2)};
        Holm holm = new Holm();
        for (KeyFamily family : KeyFamily.values()) {
            for (HashAlgorithm algorithm : HashAlgorithm.values()) {
                int sample = algorithm == HashAlgorithm.RABBITMQ ? RABBITMQ_SAMPLE : SAMPLE;
                long[] hashes = BucketCounts.hashes(algorithm, family, 0, sample);
                String name = algorithm + ", " + family + ", ";
                for (int buckets : BUCKET_COUNTS) {
                    long[] counts = BucketCounts.of(hashes, algorithm::bucket, buckets);
                    holm.add(
                            name + buckets + " buckets",
                            GoodnessOfFit.uniform(counts).pValue());
                }
                for (int[] owned : weights) {
                    long[] counts = BucketCounts.of(
                            hashes, algorithm::bucket, IntStream.of(owned).sum());
                    GoodnessOfFit fit =
                            GoodnessOfFit.of(BucketCounts.byOwner(counts, owned), BucketCounts.shares(owned));
                    holm.add(
                            name + "weights "
                                    + IntStream.of(owned).boxed().limit(6).toList(),
                            fit.pValue());
                }
            }
        }
        report(
                        "uniformity",
                        "Chi-squared, all algorithms, sizes, weights and key families",
                        holm,
                        ErrorBudget.UNIFORMITY / 2)
                .line("Sample: %,d keys each, %,d for rabbitmq.", SAMPLE, RABBITMQ_SAMPLE)
                .publish();
        assertThat(holm.rejected(ErrorBudget.UNIFORMITY / 2)).isEmpty();
    }

    /** The sample is large enough to detect an excess of 1 % in one of 48 buckets with probability 0.99. */
    @Test
    void noBucketOf48IsEvenOnePercentTooHeavy() {
        int cases = KeyFamily.values().length * 2;
        // The strictest significance level that Holm's method gives a case.
        double alpha = ErrorBudget.UNIFORMITY / 2 / cases;
        double effect = Power.effectOfOneHeavyBucket(POWER_BUCKETS, EXCESS);
        long sample = Power.sampleSize(POWER_BUCKETS - 1, alpha, POWER, effect);
        Holm holm = new Holm();
        for (KeyFamily family : KeyFamily.values()) {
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
        report("power-48", "48 buckets, a 1 % excess on one would be found", holm, ErrorBudget.UNIFORMITY / 2)
                .line("Sample: %,d keys per family, for power %.2f at level %.1e.", sample, POWER, alpha)
                .publish();
        assertThat(holm.rejected(ErrorBudget.UNIFORMITY / 2)).isEmpty();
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

    static Report report(String name, String title, Holm holm, double alpha) {
        Report report = new Report(name, title);
        List<Holm.Case> ranked = holm.ranked();
        report.line("%d tests; family-wise error rate %.1e (Holm). Smallest p-values:", holm.size(), alpha)
                .line("")
                .line("| p | case | Holm's bound |")
                .line("|---|---|---|");
        for (int i = 0; i < Math.min(5, ranked.size()); i++) {
            report.line(
                    "| %.2e | %s | %.1e |",
                    ranked.get(i).pValue(), ranked.get(i).name(), alpha / (ranked.size() - i));
        }
        return report.line("");
    }

    private static int[] randomWeights(int count, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        return random.ints(count, 1, 101).toArray();
    }
}
