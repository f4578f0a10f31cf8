package io.jumpmq.management.api.problems;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Spaces out a periodic sample of all nodes so that it takes a hundredth of the time, or runs once a minute. The wait for a
 * silent node costs nothing, so only the CPU time of such a sample counts. That matters, because a costly sample can
 * itself make nodes miss their timeout.
 */
final class SamplePace {
    private static final int PAUSE_FACTOR = 100;
    private static final long MAX_PAUSE_MILLIS = 60_000;

    private final LongSupplier nowMillis;
    private final LongSupplier cpuNanos;
    private volatile long dueMillis;

    /** @param cpuNanos the CPU time of the calling thread */
    SamplePace(LongSupplier nowMillis, LongSupplier cpuNanos) {
        this.nowMillis = nowMillis;
        this.cpuNanos = cpuNanos;
    }

    /** @param sample returns whether all nodes have answered */
    void runIfDue(BooleanSupplier sample) {
        long startMillis = nowMillis.getAsLong();
        if (startMillis >= dueMillis) {
            long startNanos = cpuNanos.getAsLong();
            long tookMillis = sample.getAsBoolean()
                    ? nowMillis.getAsLong() - startMillis
                    : TimeUnit.NANOSECONDS.toMillis(cpuNanos.getAsLong() - startNanos);
            dueMillis = startMillis + Math.min(MAX_PAUSE_MILLIS, PAUSE_FACTOR * tookMillis);
        }
    }
}
