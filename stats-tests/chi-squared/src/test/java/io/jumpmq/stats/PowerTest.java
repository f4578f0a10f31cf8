package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.stats.BucketCounts.BucketChoice;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Checks that the suite detects bad hashes. Deliberately broken ones go through the same procedures as the real ones.
 */
class PowerTest {
    private static final int BUCKETS = 48;

    /**
     * The strictest significance level that Holm's method gives any of the 18 cases of the tests for a heavy bucket in
     * {@link UniformityTest}.
     */
    private static final double ALPHA = ErrorBudget.UNIFORMITY / 2 / 18;

    @Test
    void theBiasOfAModuloOfTooFewBitsIsDetected() {
        // A 12-bit hash has 4,096 values. Modulo 48, 16 buckets get 86 of them and the others 85.
        assertIsFound((hash, buckets) -> (int) (hash & 0xfff) % buckets);
    }

    @Test
    void theBiasOfA21BitSeedIsDetected() {
        assertIsFound((hash, buckets) -> HashAlgorithm.JUMP.bucket(hash & 0x1fffff, buckets));
    }

    @Test
    void aBucketThatIsOnePercentTooHeavyIsDetected() {
        // Diverting one key in 4,700 to bucket 17 gives that bucket 47/4,700 = 1 % more than its share.
        assertIsFound((hash, buckets) -> {
            int bucket = HashAlgorithm.JUMP.bucket(hash, buckets);
            boolean diverted = Long.remainderUnsigned(KeyFamily.mix(hash), 4_700) == 0;
            return diverted ? 17 : bucket;
        });
    }

    @Test
    void anAssignmentThatIsTooEvenIsDetected() {
        AtomicInteger turn = new AtomicInteger();
        BucketChoice roundRobin = (hash, buckets) -> turn.getAndIncrement() % buckets;
        long[] counts = new long[BUCKETS];
        for (int i = 0; i < 100_000; i++) {
            counts[roundRobin.bucket(i, BUCKETS)]++;
        }
        assertThat(GoodnessOfFit.uniform(counts).pValue()).isGreaterThan(1 - 1e-9);
        // Two keys in three are assigned at random, and the third round-robin. No single p-value is unusual, but their
        // distribution is.
        double p = PValueTest.uniformityOf(PValueTest.pValues(
                HashAlgorithm.JUMP,
                (hash, buckets) -> Long.remainderUnsigned(hash, 3) > 0
                        ? HashAlgorithm.JUMP.bucket(hash, buckets)
                        : turn.getAndIncrement() % buckets));
        assertThat(p).isLessThan(ErrorBudget.P_VALUES / HashAlgorithm.values().length);
    }

    @Test
    void theComputedStatisticalPowerMatchesASimulation() {
        // Compute the sample size that should detect a 10 % excess in one of 48 buckets with a probability of 0.8, at
        // alpha = 0.01. About 80 % of 300 such samples must then detect it.
        double effect = Power.effectOfOneHeavyBucket(BUCKETS, 0.1);
        int sample = (int) Power.sampleSize(BUCKETS - 1, 0.01, 0.8, effect);
        int found = 0;
        int runs = 300;
        for (int run = 0; run < runs; run++) {
            long[] hashes =
                    BucketCounts.hashes(HashAlgorithm.JUMP_BACK, KeyFamily.BIG_ENDIAN, (long) run * sample, sample);
            long[] counts = BucketCounts.of(hashes, PowerTest::withTenPercentExcess, BUCKETS);
            found += GoodnessOfFit.uniform(counts).pValue() <= 0.01 ? 1 : 0;
        }
        assertThat((double) found / runs).isCloseTo(0.8, within(0.1)); // The margin of 0.1 is 4.3 standard errors.
    }

    private static int withTenPercentExcess(long hash, int buckets) {
        boolean diverted = Long.remainderUnsigned(KeyFamily.mix(hash), 47_000) < 100;
        return diverted ? 0 : HashAlgorithm.JUMP_BACK.bucket(hash, buckets);
    }

    private static void assertIsFound(BucketChoice broken) {
        long sample = Power.sampleSize(BUCKETS - 1, ALPHA, 0.99, Power.effectOfOneHeavyBucket(BUCKETS, 0.01));
        long[] counts = BucketCounts.of(HashAlgorithm.JUMP, KeyFamily.BIG_ENDIAN, 0, sample, BUCKETS, broken)[0];
        assertThat(GoodnessOfFit.uniform(counts).pValue()).isLessThan(ALPHA);
    }
}
