package io.jumpmq.management.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the metric families of one scrape. Values with the same name and different labels form one family. */
final class MetricFamilies {
    private final String prefix;
    private final Map<String, GaugeSnapshot.Builder> gauges = new LinkedHashMap<>();
    private final Map<String, CounterSnapshot.Builder> counters = new LinkedHashMap<>();
    private final List<MetricSnapshot> others = new ArrayList<>();

    // Consecutive values mostly have the same labels, and the library validates and sorts them each time.
    private String[] lastLabels = {};
    private Labels lastParsed = Labels.EMPTY;

    /** Creates an empty collection whose metric names begin with this prefix. */
    MetricFamilies(String prefix) {
        this.prefix = prefix;
    }

    /** Adds a gauge. */
    void gauge(String name, String help, Number value, String... labels) {
        gauges.computeIfAbsent(
                        name,
                        unused -> GaugeSnapshot.builder().name(prefix + name).help(help))
                .dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                        .value(value.doubleValue())
                        .labels(parsed(labels))
                        .build());
    }

    /** Adds a counter; {@code _total} is appended to its name. */
    void counter(String name, String help, Number value, String... labels) {
        counters.computeIfAbsent(
                        name,
                        unused -> CounterSnapshot.builder().name(prefix + name).help(help))
                .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                        .value(value.doubleValue())
                        .labels(parsed(labels))
                        .build());
    }

    /** Adds an info metric, whose labels queries can join on; {@code _info} is appended to its name. */
    void info(String name, String help, String... labels) {
        others.add(InfoSnapshot.builder()
                .name(prefix + name)
                .help(help)
                .dataPoint(InfoSnapshot.InfoDataPointSnapshot.builder()
                        .labels(parsed(labels))
                        .build())
                .build());
    }

    /**
     * Adds a histogram.
     *
     * @param bounds the inclusive upper bound of each bucket
     * @param counts the number of observations in each bucket, not cumulative
     */
    void histogram(String name, String help, List<Double> bounds, List<Long> counts, double sum, String... labels) {
        others.add(HistogramSnapshot.builder()
                .name(prefix + name)
                .help(help)
                .dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                        .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, counts))
                        .sum(sum)
                        .labels(parsed(labels))
                        .build())
                .build());
    }

    private Labels parsed(String... labels) {
        if (!Arrays.equals(labels, lastLabels)) {
            lastParsed = Labels.of(labels);
            lastLabels = labels.clone();
        }
        return lastParsed;
    }

    MetricSnapshots done() {
        List<MetricSnapshot> all = new ArrayList<>(others);
        gauges.values().forEach(family -> all.add(family.build()));
        counters.values().forEach(family -> all.add(family.build()));
        return new MetricSnapshots(all);
    }
}
