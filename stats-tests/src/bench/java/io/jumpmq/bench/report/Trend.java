package io.jumpmq.bench.report;

import java.util.List;

/**
 * Decides from evenly spaced samples whether the use of a resource levels off. The first third of the samples is
 * ignored as warm-up. The middle and last thirds are compared by their lower quartiles, because log compaction and
 * bursts of work affect only the peaks.
 */
public record Trend(double middle, double last) {
    public static Trend of(List<Double> samples) {
        int size = samples.size();
        return new Trend(
                lowerQuartile(samples.subList(size / 3, 2 * size / 3)),
                lowerQuartile(samples.subList(2 * size / 3, size)));
    }

    public boolean levelsOff(double tolerance) {
        return last - middle <= tolerance;
    }

    private static double lowerQuartile(List<Double> values) {
        return Numbers.quantile(values, 0.25);
    }
}
