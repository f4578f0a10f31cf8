package io.jumpmq.management.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.management.Scrape;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GcMetricsTest {
    private static final int BYTES = 16 << 20;
    private static final String ALLOCATED = "jvm_gc_memory_allocated_bytes_total";
    private static final String PROMOTED = "jvm_gc_memory_promoted_bytes_total";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    @BeforeEach
    void bind() {
        new GcMetrics().bindTo(registry);
    }

    @AfterEach
    void close() {
        registry.close();
    }

    private double value(String name) {
        return Scrape.parse(registry.scrape()).value(name, Map.of());
    }

    private double majorPauses() {
        return Scrape.parse(registry.scrape()).value("jvm_gc_pause_seconds_count", Map.of("action", "end of major GC"));
    }

    @Test
    void anArrayThatSurvivesAFullCollectionIsAllocatedPromotedAndLive() {
        System.gc();
        double allocated = value(ALLOCATED);
        double promoted = value(PROMOTED);
        double pauses = majorPauses();

        // Repeat until the counter rises: the same collection may free what earlier tests left in the old generation.
        List<byte[]> survivors = new ArrayList<>();
        do {
            survivors.add(new byte[BYTES]);
            System.gc();
        } while (value(PROMOTED) == promoted && survivors.size() < 16);

        assertThat(value(ALLOCATED)).isGreaterThanOrEqualTo(allocated + BYTES);
        assertThat(value(PROMOTED)).isGreaterThan(promoted);
        assertThat(value("jvm_gc_live_data_size_bytes")).isBetween((double) BYTES, value("jvm_gc_max_data_size_bytes"));
        assertThat(majorPauses()).isGreaterThan(pauses);
        assertThat(survivors).hasSizeLessThan(16);
    }

    @Test
    void allocationsOfAThreadStayCountedAfterItHasEnded() throws Exception {
        CompletableFuture<Double> whileItRan = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            byte[] garbage = new byte[BYTES];
            whileItRan.complete(value(ALLOCATED) + garbage[0]);
        });
        thread.start();
        thread.join();

        assertThat(value(ALLOCATED)).isGreaterThanOrEqualTo(whileItRan.getNow(Double.MAX_VALUE));
    }
}
