package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.stats.report.UniformityResults;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import org.apache.commons.math3.distribution.BinomialDistribution;
import org.apache.commons.math3.distribution.ChiSquaredDistribution;
import org.apache.commons.math3.distribution.ExponentialDistribution;
import org.apache.commons.math3.random.Well19937c;
import org.apache.commons.math3.stat.descriptive.moment.StandardDeviation;
import org.junit.jupiter.api.Test;

/**
 * Reproduces the tables by which RabbitMQ's consistent-hash exchange was judged when it got jump consistent hash in
 * 2018.
 */
class SeedTableTest {
    private static final int MESSAGES_PER_QUEUE = 10_000;
    private static final int MAX_QUEUES = 20;

    /**
     * Each table row takes its keys from a separate range of numbers, and the ranges start this far apart. Rows that
     * shared keys would not be independent, and would tend to exceed the critical value together.
     */
    private static final long ROW_OFFSET = 1_000_000;

    /**
     * Tabulates chi-squared for 2 to 20 queues with 10,000 messages each, beside the critical values at 0.05 and 0.01.
     * Even with a perfect hash, about one of the 19 rows exceeds the critical value at 0.05. The assertion allows for
     * that, and fails by chance for one table in a million.
     */
    @Test
    void keysSpreadEvenlyOverTwoToTwentyQueues() {
        UniformityResults report = new UniformityResults(
                "table-2-20", "2…20 queues, 10,000 messages per queue (decimal keys, fresh ones in each row)");
        report.line("| queues | df | at 0.05 | at 0.01 | jump | jump-back | rabbitmq |")
                .line("|---|---|---|---|---|---|---|");
        Map<HashAlgorithm, Integer> exceeded = new EnumMap<>(HashAlgorithm.class);
        for (int queues = 2; queues <= MAX_QUEUES; queues++) {
            ChiSquaredDistribution chiSquared = new ChiSquaredDistribution(queues - 1.0);
            double critical = chiSquared.inverseCumulativeProbability(0.95);
            StringBuilder row = new StringBuilder();
            for (HashAlgorithm algorithm : HashAlgorithm.values()) {
                long[] hashes = BucketCounts.hashes(
                        algorithm, KeyFamily.SEQUENTIAL, queues * ROW_OFFSET, queues * MESSAGES_PER_QUEUE);
                double statistic = GoodnessOfFit.uniform(BucketCounts.of(hashes, algorithm::bucket, queues))
                        .statistic();
                exceeded.merge(algorithm, statistic > critical ? 1 : 0, Integer::sum);
                row.append(String.format(Locale.ROOT, " %.2f |", statistic));
            }
            report.line(
                    "| %d | %d | %.2f | %.2f |%s",
                    queues, queues - 1, critical, chiSquared.inverseCumulativeProbability(0.99), row);
        }
        report.publish();
        int allowed = new BinomialDistribution(MAX_QUEUES - 1, 0.05).inverseCumulativeProbability(1 - 1e-6);
        assertThat(exceeded.values()).allMatch(rows -> rows <= allowed);
    }

    /**
     * Before 2018, RabbitMQ put each queue on a circle at as many random points as its weight; a queue's share is the
     * length of the arcs before its points. Such arcs are exponentially distributed whatever the hash, so only more
     * points make the shares more even.
     *
     * <p>The test uses 48 equal queues, as does issue 37 of rabbitmq-consistent-hash-exchange (2018). That issue
     * reports standard deviations of about 2,400 messages with the circle and 120 with jump hash. These fit 700,000
     * messages (14,583 per queue) and 36 points per queue: jump hash then gives √(14,583 · 47/48) = 119.5, and the
     * circle 14,583/√36 = 2,430. The message count and the number of points are inferred in this way, and not quoted
     * from the issue.
     */
    @Test
    void jumpHashSpreadsKeysMoreEvenlyThanARingOfRandomPoints() {
        int queues = 48;
        int messages = 700_000;
        double mean = (double) messages / queues;
        UniformityResults report =
                new UniformityResults("old-ring", "Standard deviation among 48 equal queues, 700,000 messages");
        report.line("| method | points or buckets per queue | standard deviation | expected |")
                .line("|---|---|---|---|");
        Well19937c random = new Well19937c(37);
        ExponentialDistribution arc = new ExponentialDistribution(random, 1);
        for (int points : new int[] {1, 10, 36, 100}) {
            double[] deviations = new double[200];
            for (int run = 0; run < deviations.length; run++) {
                double[] share = new double[queues];
                double circle = 0;
                for (int i = 0; i < queues * points; i++) {
                    double length = arc.sample();
                    // All arcs have the same distribution, so it does not matter which queue gets which.
                    share[i % queues] += length;
                    circle += length;
                }
                for (int queue = 0; queue < queues; queue++) {
                    share[queue] *= messages / circle;
                }
                deviations[run] = new StandardDeviation().evaluate(share);
            }
            double typical = Arrays.stream(deviations).average().orElseThrow();
            report.line("| random points | %d | %,.0f | %,.0f |", points, typical, mean / Math.sqrt(points));
            assertThat(typical).isBetween(0.9 * mean / Math.sqrt(points), 1.1 * mean / Math.sqrt(points));
        }
        double chance = Math.sqrt(mean * (1 - 1.0 / queues));
        for (HashAlgorithm algorithm : HashAlgorithm.values()) {
            long[] hashes = BucketCounts.hashes(algorithm, KeyFamily.ORDER, 0, messages);
            double[] counts = Arrays.stream(BucketCounts.of(hashes, algorithm::bucket, queues))
                    .asDoubleStream()
                    .toArray();
            double deviation = new StandardDeviation().evaluate(counts);
            report.line("| %s | 1 | %,.0f | %,.0f |", algorithm, deviation, chance);
            assertThat(deviation).isBetween(0.5 * chance, 1.6 * chance);
        }
        report.publish();
    }
}
