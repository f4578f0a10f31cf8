package io.jumpmq.stats;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.stats.report.Chart;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.commons.math3.distribution.UniformRealDistribution;
import org.apache.commons.math3.stat.inference.KolmogorovSmirnovTest;
import org.junit.jupiter.api.Test;

/**
 * H₀: over many independent samples, the chi-squared p-values are uniform on [0, 1]. A biased hash gives too many small
 * ones, and a hash that is more even than chance gives too many large ones. The test is Kolmogorov–Smirnov, at {@link
 * ErrorBudget#P_VALUES} for all algorithms.
 */
class PValueTest {
    static final int RUNS = 400;
    private static final int SAMPLE = 50_000;
    private static final int BUCKETS = 48;

    @Test
    void pValuesAreThemselvesUniform() {
        Holm holm = new Holm();
        List<Chart> charts = new ArrayList<>();
        for (HashAlgorithm algorithm : HashAlgorithm.values()) {
            double[] pValues = pValues(algorithm, algorithm::bucket);
            holm.add(algorithm.toString(), uniformityOf(pValues));
            charts.add(Chart.histogram(
                    String.format(
                            Locale.ROOT, "%s: %d samples of %,d keys on %d queues", algorithm, RUNS, SAMPLE, BUCKETS),
                    pValues));
        }
        holm.report("p-values", RUNS + " p-values per algorithm against the uniform distribution", ErrorBudget.P_VALUES)
                .with(charts)
                .line("Kolmogorov–Smirnov tests. Each run has %,d keys and %d buckets.", SAMPLE, BUCKETS)
                .publish();
        assertThat(holm.rejected(ErrorBudget.P_VALUES)).isEmpty();
    }

    /** The chi-squared p-values of independent samples. */
    static double[] pValues(HashAlgorithm hash, BucketCounts.BucketChoice choice) {
        double[] pValues = new double[RUNS];
        for (int run = 0; run < RUNS; run++) {
            // Each run has its own keys, so the runs are independent.
            long[] hashes = BucketCounts.hashes(hash, KeyFamily.ORDER, (long) run * SAMPLE, SAMPLE);
            pValues[run] = GoodnessOfFit.uniform(BucketCounts.of(hashes, choice, BUCKETS))
                    .pValue();
        }
        return pValues;
    }

    /** The p-value of the hypothesis that p-values are uniform. */
    static double uniformityOf(double[] pValues) {
        return new KolmogorovSmirnovTest().kolmogorovSmirnovTest(new UniformRealDistribution(0, 1), pValues);
    }
}
