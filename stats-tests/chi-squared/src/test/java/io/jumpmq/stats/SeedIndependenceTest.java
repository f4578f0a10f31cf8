package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.Ring;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/**
 * H₀: a key's buckets in two rings with different seeds are independent, and uniform in each. Every cell of their
 * contingency table is then equally likely. The total error rate is {@link ErrorBudget#SEEDS}.
 */
class SeedIndependenceTest {
    /** Small enough for RabbitMQ's hash, which uses only 21 bits. */
    private static final int SAMPLE = 50_000;

    private static final long[][] SEEDS = {{0, 1}, {1, 2}, {0, Ring.MAX_SEED}, {7, 7 + (1L << 31)}};
    private static final int[][] SIZES = {{4, 4}, {3, 48}, {48, 48}};

    @Test
    void twoSeedsPlaceKeysIndependently() {
        Holm holm = new Holm();
        for (HashAlgorithm algorithm : HashAlgorithm.values()) {
            for (KeyFamily family : KeyFamily.values()) {
                long[] hashes = BucketCounts.hashes(algorithm, family, 0, SAMPLE);
                for (long[] seeds : SEEDS) {
                    test(holm, algorithm + ", " + family, algorithm, hashes, seeds);
                }
            }
        }
        holm.report("seeds", "Independence of two seeds", ErrorBudget.SEEDS)
                .line("Sample: %,d keys each.", SAMPLE)
                .publish();
        assertThat(holm.rejected(ErrorBudget.SEEDS)).isEmpty();
    }

    /** A negative control. */
    @Test
    void equalSeedsDoNotPlaceKeysIndependently() {
        Holm holm = new Holm();
        for (HashAlgorithm algorithm : HashAlgorithm.values()) {
            long[] hashes = BucketCounts.hashes(algorithm, KeyFamily.ORDER, 0, SAMPLE);
            test(holm, algorithm.toString(), algorithm, hashes, new long[] {7, 7});
        }
        assertThat(holm.rejected(ErrorBudget.SEEDS)).hasSize(holm.size());
    }

    private static void test(Holm holm, String name, HashAlgorithm algorithm, long[] hashes, long[] seeds) {
        for (int[] sizes : SIZES) {
            long[] cells = new long[sizes[0] * sizes[1]];
            for (long hash : hashes) {
                cells[
                        algorithm.bucket(hash, seeds[0], sizes[0]) * sizes[1]
                                + algorithm.bucket(hash, seeds[1], sizes[1])]++;
            }
            holm.add(
                    name + ", seeds " + Arrays.toString(seeds) + ", buckets " + Arrays.toString(sizes),
                    GoodnessOfFit.uniform(cells).pValue());
        }
    }
}
