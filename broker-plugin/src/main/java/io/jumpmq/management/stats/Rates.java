package io.jumpmq.management.stats;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes the rates of counters from two samples that are some seconds apart. Numbers that a sample leaves out count
 * as unchanged. One thread samples, and any thread may read.
 */
final class Rates {
    /** The rates of an object that is idle or has been sampled only once. */
    private static final double[] STILL = {};

    private final Map<Object, Series> series = new ConcurrentHashMap<>();
    private volatile long sampledMillis;

    private static final class Series {
        private final long[] values;
        private volatile double[] perSecond;
        private final long changedMillis;

        /** The last sample that included this series. */
        private Sample seen;

        Series(long[] values, double[] perSecond, Sample seen) {
            this.values = values;
            this.perSecond = perSecond;
            this.changedMillis = seen.atMillis;
            this.seen = seen;
        }
    }

    /** Whether the series has not changed in the latest sample. */
    private boolean isIdle(Series one) {
        return one.changedMillis < sampledMillis;
    }

    /** A sample that is being taken. */
    final class Sample {

        private final long atMillis;

        private Sample(long atMillis) {
            this.atMillis = atMillis;
        }

        /**
         * Records the current counters of the object with this key. A queue's counters restart with each
         * leader; their rates are then 0 instead of negative.
         */
        void add(Object key, long... values) {
            note(key, 0, values);
        }

        /** As {@link #add}, for gauges, whose rates may be negative. */
        void addLevels(Object key, long... values) {
            note(key, Double.NEGATIVE_INFINITY, values);
        }

        private void note(Object key, double min, long... values) {
            Series before = series.get(key);
            if (before != null && Arrays.equals(before.values, values)) {
                before.seen = this;
                before.perSecond = STILL;
                return;
            }
            double[] perSecond = STILL;
            if (before != null && atMillis > sampledMillis) {
                perSecond = new double[values.length];
                for (int i = 0; i < values.length; i++) {
                    perSecond[i] = Math.max(min, (values[i] - before.values[i]) * 1000.0 / (atMillis - sampledMillis));
                }
            }
            series.put(key, new Series(values, perSecond, this));
        }

        /** Forgets the keys that this sample has left out, and returns them. */
        List<Object> forgetOthers() {
            List<Object> others = series.entrySet().stream()
                    .filter(entry -> entry.getValue().seen != this)
                    .map(Map.Entry::getKey)
                    .toList();
            others.forEach(series::remove);
            return others;
        }

        void done() {
            sampledMillis = atMillis;
        }
    }

    /** Begins a sample. Call it on the sampling thread. */
    Sample sample(long nowMillis) {
        return new Sample(nowMillis);
    }

    void forget(Object key) {
        series.remove(key);
    }

    /** The rate per second of one of an object's numbers; 0 until there are two samples. */
    double of(Object key, int index) {
        Series known = series.get(key);
        double[] perSecond = known == null || isIdle(known) ? STILL : known.perSecond;
        return perSecond.length == 0 ? 0 : perSecond[index];
    }

    /**
     * When an object's numbers last changed, in epoch milliseconds; null if they changed in the latest sample, or were
     * never sampled.
     */
    @Nullable Long idleSince(Object key) {
        Series known = series.get(key);
        return known == null || !isIdle(known) ? null : Long.valueOf(known.changedMillis);
    }

    /**
     * Adds numbers to a document, each with its rate.
     *
     * @param key the key that was passed to {@link Sample#add}; {@code values} must have the same order as there
     */
    void describe(Map<String, @Nullable Object> document, Object key, List<String> names, long... values) {
        describeSum(document, List.of(key), names, values);
    }

    /** As {@link #describe}, for the sums of several objects' numbers. */
    void describeSum(Map<String, @Nullable Object> document, List<?> keys, List<String> names, long... sums) {
        for (int i = 0; i < sums.length; i++) {
            double rate = 0;
            for (Object key : keys) {
                rate += of(key, i);
            }
            document.put(names.get(i), sums[i]);
            document.put(names.get(i) + "_details", Map.of("rate", rounded(rate)));
        }
    }

    /** Rounds a rate to one decimal place. */
    private static double rounded(double rate) {
        return Math.round(rate * 10) / 10.0;
    }
}
