package io.jumpmq.stats.balance;

/**
 * A workload for 12 consumers.
 *
 * @param zipf the exponent of the keys' distribution; 0 for even keys
 * @param slowConsumers how many consumers work at a third of the speed
 * @param costlyShare the share of the buckets whose messages cost 20 times as much
 * @param load the arriving work, as a share of the consumers' total capacity
 * @param threads how many messages each consumer works on at once
 */
record Scenario(double zipf, int slowConsumers, double costlyShare, double load, int threads) {
    /** Even keys and equal, single-threaded consumers at 85 % of their capacity. */
    static final Scenario EVEN = new Scenario(0, 0, 0, 0.85, 1);

    Scenario withZipf(double exponent) {
        return new Scenario(exponent, slowConsumers, costlyShare, load, threads);
    }

    Scenario withTwoSlowConsumers() {
        return new Scenario(zipf, 2, costlyShare, load, threads);
    }

    Scenario withCostlyBuckets() {
        return new Scenario(zipf, slowConsumers, 0.01, load, threads);
    }

    Scenario withLoad(double share) {
        return new Scenario(zipf, slowConsumers, costlyShare, share, threads);
    }

    Scenario withThreads(int count) {
        return new Scenario(zipf, slowConsumers, costlyShare, load, count);
    }
}
