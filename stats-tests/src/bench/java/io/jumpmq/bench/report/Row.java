package io.jumpmq.bench.report;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One measured quantity of one workload, for the broker under test (the subject) and the broker that it is compared
 * with (the reference). Each list is empty, or has a value for each round, that is, each repetition of the workload.
 */
public record Row(String workload, Figure figure, List<Double> references, List<Double> subjects) {
    int rounds() {
        return Math.max(references.size(), subjects.size());
    }

    boolean hasRatio() {
        return references.size() == subjects.size()
                && Stream.concat(references.stream(), subjects.stream())
                        .allMatch(value -> value > 0 && Double.isFinite(value));
    }

    /**
     * The ratio of the subject to the reference in each round. A machine's speed drifts, so only values of the same
     * round are divided.
     */
    List<Double> ratios() {
        return IntStream.range(0, rounds())
                .mapToObj(round -> subjects.get(round) / references.get(round))
                .toList();
    }

    double ratio() {
        return Numbers.median(ratios());
    }

    /** By what share of the reference the subject is worse; negative if it is better. */
    double loss() {
        return figure.higherIsBetter ? 1 - ratio() : ratio() - 1;
    }
}
