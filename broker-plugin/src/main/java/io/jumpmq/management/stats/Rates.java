package io.jumpmq.management.stats;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * How fast numbers grow: from two samples of each, some seconds apart. What a sample does not see any more is forgotten
 * with it. One thread samples, any reads.
 */
final class Rates {
    /** The rates of what was sampled once. */
    private static final double[] STILL = {};

    private final Map<Object, Series> series = new ConcurrentHashMap<>();
    private long sampledMillis;

    private static final class Series {
        private final long[] values;
        private final double[] perSecond;
        private final long changedMillis;

        /** The last sample that found these values. */
        private volatile Sample seen;

        Series(long[] values, double[] perSecond, Sample seen) {
            this.values = values;
            this.perSecond = perSecond;
            this.changedMillis = seen.atMillis;
            this.seen = seen;
        }

        /** Whether a later sample found the same. */
        boolean isIdle() {
            return changedMillis < seen.atMillis;
        }
    }

    /** A sample in the making. */
    final class Sample {

        private final long atMillis;

        private Sample(long atMillis) {
            this.atMillis = atMillis;
        }

        /** What something, known by {@code key}, counts now. What was counted by somebody who has gone is no shrinking. */
        void add(Object key, long... values) {
            note(key, 0, values);
        }

        /** As {@link #add}, for numbers that go up and down. */
        void addLevels(Object key, long... values) {
            note(key, Double.NEGATIVE_INFINITY, values);
        }

        private void note(Object key, double min, long... values) {
            Series before = series.get(key);
            if (before != null && Arrays.equals(before.values, values)) {
                before.seen = this;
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

        /** What was not counted is forgotten. */
        void done() {
            series.values().removeIf(one -> one.seen != this);
            sampledMillis = atMillis;
        }
    }

    /** Begins a sample. On the sampling thread. */
    Sample sample(long nowMillis) {
        return new Sample(nowMillis);
    }

    /** Of all that the last sample has counted. */
    Set<Object> keys() {
        return series.keySet();
    }

    /** How fast one number of something grew, per second; 0 when there were no two samples yet. */
    double of(Object key, int index) {
        Series known = series.get(key);
        return known == null || known.isIdle() || known.perSecond.length == 0 ? 0 : known.perSecond[index];
    }

    /** Since when something's numbers are what they are, in milliseconds since 1970; null when the last two samples differ. */
    @Nullable Long idleSince(Object key) {
        Series known = series.get(key);
        return known == null || !known.isIdle() ? null : Long.valueOf(known.changedMillis);
    }

    /**
     * Adds numbers to a document, each with its rate beside it.
     *
     * @param key as for {@link Sample#add}, and {@code values} in the same order
     */
    void describe(Map<String, @Nullable Object> document, Object key, List<String> names, long... values) {
        for (int i = 0; i < values.length; i++) {
            document.put(names.get(i), values[i]);
            document.put(names.get(i) + "_details", Map.of("rate", rounded(of(key, i))));
        }
    }

    /** A tenth of a message is as exact as anybody needs. */
    private static double rounded(double rate) {
        return Math.round(rate * 10) / 10.0;
    }
}
