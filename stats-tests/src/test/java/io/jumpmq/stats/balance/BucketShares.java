package io.jumpmq.stats.balance;

import java.util.Arrays;
import java.util.SplittableRandom;

/** Each bucket's true share of the messages, from which arrivals are drawn. */
final class BucketShares {
    static final int BUCKETS = 4096;
    private static final int KEYS = 100_000;

    private final double[] shares;
    private final double[] sums;

    /**
     * A lookup table that speeds up drawing a random bucket. The range of the random number is divided into equal
     * intervals, and each entry is the bucket at which the search in {@link #sums} starts for one interval.
     */
    private final int[] starts = new int[BUCKETS];

    private BucketShares(double[] weights) {
        double total = Arrays.stream(weights).sum();
        shares = Arrays.stream(weights).map(weight -> weight / total).toArray();
        sums = shares.clone();
        for (int bucket = 1; bucket < BUCKETS; bucket++) {
            sums[bucket] += sums[bucket - 1];
        }
        for (int step = 1; step < BUCKETS; step++) {
            starts[step] = search(starts[step - 1], (double) step / BUCKETS);
        }
    }

    /**
     * A workload in which the key of rank n has the weight 1/n<sup>exponent</sup>. The seed alone decides the keys'
     * buckets.
     */
    static BucketShares zipf(double exponent, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        double[] weights = new double[BUCKETS];
        for (int rank = 1; rank <= KEYS; rank++) {
            weights[random.nextInt(BUCKETS)] += Math.pow(rank, -exponent);
        }
        return new BucketShares(weights);
    }

    /** Returns a copy with additional messages, spread evenly over these buckets. */
    BucketShares plus(double share, int[] buckets) {
        double[] weights = shares.clone();
        Arrays.stream(buckets).forEach(bucket -> weights[bucket] += share / buckets.length);
        return new BucketShares(weights);
    }

    double share(int bucket) {
        return shares[bucket];
    }

    double hottest() {
        return Arrays.stream(shares).max().orElseThrow();
    }

    int draw(SplittableRandom random) {
        double value = random.nextDouble();
        return search(starts[(int) (value * BUCKETS)], value);
    }

    private int search(int from, double value) {
        int bucket = from;
        while (bucket < BUCKETS - 1 && sums[bucket] <= value) {
            bucket++;
        }
        return bucket;
    }
}
