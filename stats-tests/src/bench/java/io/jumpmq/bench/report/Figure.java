package io.jumpmq.bench.report;

/** A quantity that a benchmark measures. A workload's table rows appear in this order. */
public enum Figure {
    CPU("CPU, µs", false),
    CPU_IN("CPU in, µs", false),
    CPU_OUT("CPU out, µs", false),
    RATE("per second", true),
    RATE_IN("in, per second", true),
    RATE_OUT("out, per second", true),
    DELETIONS("deleted per second", true),
    DEVICE_BYTES("bytes from the device", false),
    WRITTEN("written to disk, MB", false),
    MEDIAN_LATENCY("median latency, µs", false),
    P99_LATENCY("p99 latency, µs", false),
    MEDIAN_CONFIRM("median confirm, µs", false),
    P99_CONFIRM("p99 confirm, µs", false),
    SLOWEST_CONFIRM("slowest confirm, ms", false),
    HEALTHY_P99("healthy keys' p99, ms", false),
    LATE("healthy but over 1 s, %", false),
    LOST("lost", false),
    OUT_OF_ORDER("out of order", false),
    HAND_OVERS("hand-overs", false),
    LONGEST_PAUSE("longest pause, ms", false),
    PREFETCHED_WORK("prefetched work in that pause, ms", false),
    EXTRA_PAUSE("longest pause beyond prefetched work, ms", false),
    PAUSE("pause, ms", false),
    IMPORT("import, s", false),
    PUBLISH_TO_ALL("publish to all, s", false),
    FAILOVER("failover, s", false),
    CONNECT("connect, s", false),
    SUBSCRIBE("subscribe, s", false),
    RECONNECT("reconnect, s", false),
    FAILED_ATTEMPTS("failed attempts", false),
    DECLARED_DOWN("healthy nodes declared down", false),
    IDLE_CPU("idle CPU, cores", false),
    RESIDENT("resident, MB", false);

    final String label;
    final boolean higherIsBetter;

    Figure(String label, boolean higherIsBetter) {
        this.label = label;
        this.higherIsBetter = higherIsBetter;
    }

    /**
     * Whether this value is a plausible measurement of this quantity. Some durations may be infinite, which stands for
     * an operation that exceeded its time limit.
     */
    boolean allows(double value) {
        return switch (this) {
            case IMPORT, PUBLISH_TO_ALL, FAILOVER, CONNECT, SUBSCRIBE, RECONNECT -> value > 0;
            case LATE,
                    LOST,
                    OUT_OF_ORDER,
                    HAND_OVERS,
                    PREFETCHED_WORK,
                    EXTRA_PAUSE,
                    FAILED_ATTEMPTS,
                    DECLARED_DOWN,
                    IDLE_CPU -> value >= 0 && Double.isFinite(value);
            default -> value > 0 && Double.isFinite(value);
        };
    }
}
