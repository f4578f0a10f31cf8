package io.jumpmq.stats.simulation;

import java.util.Arrays;
import java.util.stream.IntStream;

/** When each message has arrived and when it was acknowledged. Messages are numbered from 0. */
public final class Latencies {
    private double[] arrivals = new double[1 << 10];

    /** The time is infinite while a message is unacknowledged. */
    private double[] completions = new double[1 << 10];

    private int count;

    /** Adds a message, and returns its number. */
    public int arrived(double millis) {
        if (count == arrivals.length) {
            arrivals = Arrays.copyOf(arrivals, 2 * count);
            completions = Arrays.copyOf(completions, 2 * count);
        }
        arrivals[count] = millis;
        completions[count] = Double.POSITIVE_INFINITY;
        return count++;
    }

    public void completed(int message, double millis) {
        completions[message] = millis;
    }

    /** The number of acknowledgements a second in a period. */
    public double throughput(double fromSecond, double toSecond) {
        int completed = 0;
        for (int message = 0; message < count && arrivals[message] < 1_000 * toSecond; message++) {
            completed += completions[message] >= 1_000 * fromSecond && completions[message] < 1_000 * toSecond ? 1 : 0;
        }
        return completed / (toSecond - fromSecond);
    }

    /**
     * A percentile, in seconds, of the time from arrival to acknowledgement. It covers the messages that were in the
     * queue at some time in the period; one that is still there counts with its age.
     */
    public double percentile(int percent, double fromSecond, double toSecond) {
        double from = 1_000 * fromSecond;
        double to = 1_000 * toSecond;
        double[] latencies = IntStream.range(0, count)
                .filter(message -> arrivals[message] < to && completions[message] >= from)
                .mapToDouble(message -> Math.min(to, completions[message]) - arrivals[message])
                .sorted()
                .toArray();
        return latencies[latencies.length * percent / 100] / 1_000;
    }
}
