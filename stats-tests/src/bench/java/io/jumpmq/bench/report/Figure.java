package io.jumpmq.bench.report;

/** What a sample measures. A workload's rows appear in this order. */
public enum Figure {
    CPU("CPU, µs", false),
    RATE("per second", true),
    RATE_IN("in, per second", true),
    RATE_OUT("out, per second", true),
    DELETIONS("deleted per second", true),
    MEDIAN_LATENCY("median latency, µs", false),
    P99_LATENCY("p99 latency, µs", false),
    MEDIAN_CONFIRM("median confirm, µs", false),
    P99_CONFIRM("p99 confirm, µs", false),
    PAUSE("pause, ms", false),
    RESIDENT("resident, MB", false);

    final String label;
    final boolean higherIsBetter;

    Figure(String label, boolean higherIsBetter) {
        this.label = label;
        this.higherIsBetter = higherIsBetter;
    }
}
