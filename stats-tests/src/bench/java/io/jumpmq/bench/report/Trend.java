package io.jumpmq.bench.report;

import java.util.List;

/**
 * Whether evenly spaced samples of a resource level off. The first third is warm-up. The other two are represented by
 * their lower quartiles, because a log that is compacted, or a burst of work, raises only the peaks.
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
