package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.stats.BucketCounts.BucketChoice;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * H₀: each member of an elastic queue receives the share of keys that its weight gives it, whether the queue gets all
 * keys or only those that a consistent-hash exchange routes to it. The total error rate is {@link ErrorBudget#ELASTIC}.
 */
class ElasticUniformityTest {
    private static final int BUCKETS = 4_096;
    private static final int SAMPLE = 1 << 17;

    /**
     * The sets of member weights. The sum of each set divides the number of buckets, so that no share is rounded and
     * the weights themselves are the expected shares.
     */
    private static final List<int[]> WEIGHTS =
            List.of(IntStream.generate(() -> 1).limit(16).toArray(), new int[] {1, 1, 2, 4}, new int[] {
                3, 1, 9, 2, 5, 1, 20, 7, 4, 6, 1, 5
            });

    /**
     * The bucket counts of the rings in front of the elastic queue. The queue owns the last quarter of each ring's
     * buckets.
     */
    private static final int[] RINGS = {48, 2_048, 48_000};

    @Test
    void keysFollowTheWeights() {
        Holm holm = new Holm();
        for (KeyFamily family : KeyFamily.values()) {
            long[] hashes = BucketCounts.hashes(HashAlgorithm.JUMP, family, 0, SAMPLE);
            test(holm, family.toString(), hashes, ElasticHash::bucket);
        }
        holm.report("elastic", "Elastic queue, all key families", ErrorBudget.ELASTIC / 2)
                .line("Sample: %,d keys each.", SAMPLE)
                .publish();
        assertThat(holm.rejected(ErrorBudget.ELASTIC / 2)).isEmpty();
    }

    @Test
    void keysFollowTheWeightsBehindAHashExchange() {
        Holm holm = new Holm();
        for (HashAlgorithm exchange : List.of(HashAlgorithm.JUMP, HashAlgorithm.JUMP_BACK)) {
            for (int ring : RINGS) {
                test(holm, exchange + " ring of " + ring, routed(exchange, ring), ElasticHash::bucket);
            }
        }
        holm.report("elastic-behind-ring", "Elastic queue behind a ring", ErrorBudget.ELASTIC / 2)
                .publish();
        assertThat(holm.rejected(ErrorBudget.ELASTIC / 2)).isEmpty();
    }

    /**
     * A negative control: the uniformity test must fail if the queue hashes keys with the same seed as the exchange.
     */
    @Test
    void reusingTheExchangesHashSeedWouldSkewTheMembersShares() {
        Holm holm = new Holm();

        test(holm, "equal seeds", routed(HashAlgorithm.JUMP, 2_048), HashAlgorithm.JUMP::bucket);

        assertThat(holm.rejected(ErrorBudget.ELASTIC / 2)).hasSize(holm.size());
    }

    /** The hashes of the keys that an exchange routes to the last quarter of its ring. */
    private static long[] routed(HashAlgorithm exchange, int ringBuckets) {
        return Arrays.stream(BucketCounts.hashes(exchange, KeyFamily.ORDER, 0, 4 * SAMPLE))
                .filter(hash -> exchange.bucket(hash, ringBuckets) >= ringBuckets / 4 * 3)
                .toArray();
    }

    private static void test(Holm holm, String name, long[] hashes, BucketChoice choice) {
        long[] byBucket = BucketCounts.of(hashes, choice, BUCKETS);
        holm.add(name + ", buckets", GoodnessOfFit.uniform(byBucket).pValue());
        for (int[] weights : WEIGHTS) {
            Assignment assignment = Assignment.empty(BUCKETS);
            for (int member = 0; member < weights.length; member++) {
                assignment = assignment.join(Integer.toString(member), weights[member], false);
            }
            long[] byMember = new long[weights.length];
            for (int bucket = 0; bucket < BUCKETS; bucket++) {
                byMember[Integer.parseInt(assignment.ownerOf(bucket))] += byBucket[bucket];
            }
            holm.add(
                    name + ", " + weights.length + " members",
                    GoodnessOfFit.of(byMember, BucketCounts.shares(weights)).pValue());
        }
    }
}
