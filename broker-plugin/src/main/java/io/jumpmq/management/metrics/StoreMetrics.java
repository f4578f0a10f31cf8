package io.jumpmq.management.metrics;

import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.management.stats.NodeStats;
import io.jumpmq.metrics.DiskCounters;
import io.jumpmq.metrics.StoreFigures;
import java.util.ArrayList;
import java.util.List;

/** Metrics of the store and its disk. */
final class StoreMetrics {
    private static final double NANOS = 1e9;
    private static final double MICROS = 1e6;

    private final MessageStore messages;

    StoreMetrics(MessageStore messages) {
        this.messages = messages;
    }

    /** Adds those of RabbitMQ's I/O families that apply to JumpMQ. */
    void addTo(MetricFamilies families) {
        StoreFigures store = messages.figures();
        operations(
                families, "read", "Reads from the store's files", store.disk().reads());
        operations(
                families, "write", "Writes to the store's files", store.disk().writes());
        families.counter("io_read_bytes", "Bytes read", store.disk().reads().bytes());
        families.counter(
                "io_write_bytes", "Bytes written", store.disk().writes().bytes());
        operations(
                families, "sync", "Flushes of the store's files", store.disk().flushes());
        for (String name : List.of("msg_store_read", "queue_disk_reads")) {
            families.counter(name, "Messages read back", store.messages().read());
        }
        for (String name : List.of("msg_store_write", "queue_disk_writes")) {
            families.counter(name, "Messages written", NodeStats.written(store));
        }
    }

    private static void operations(
            MetricFamilies families, String name, String help, DiskCounters.Operations operations) {
        families.counter("io_" + name + "_ops", help, operations.count());
        families.counter("io_" + name + "_time_seconds", help + ", time taken", operations.nanos() / NANOS);
    }

    /** Adds JumpMQ's own families for the stored data. */
    void addOwnTo(MetricFamilies families) {
        StoreFigures store = messages.figures();
        families.gauge("store_segments", "Message segment files", store.segments());
        families.gauge("store_disk_bytes", "Total size of the segment files", store.diskBytes());
        families.gauge("store_live_bytes", "Bytes of live messages in the segment files", store.liveBytes());
        families.gauge("store_unflushed_bytes", "Bytes of messages not yet flushed to disk", store.unflushedBytes());
        families.gauge("store_low_on_disk", "1 while the disk alarm blocks publishers", store.lowOnDisk() ? 1 : 0);
        families.gauge("store_damaged_messages", "Damaged messages that cannot be read", store.damagedMessages());
        families.gauge("store_failed", "1 when the disk has failed: nothing is confirmed", store.failed() ? 1 : 0);
        families.counter(
                "store_messages_written",
                "Persistent messages written",
                store.messages().written());
        families.counter(
                "store_messages_paged_out",
                "Messages paged out under memory pressure",
                store.messages().pagedOut());
        families.counter(
                "store_paged_out_bytes",
                "Body bytes of the messages paged out",
                store.messages().pagedOutBytes());
        families.counter(
                "store_messages_read", "Messages read back", store.messages().read());
        List<Double> bounds = new ArrayList<>();
        List<Long> counts = new ArrayList<>();
        for (int i = 0; i <= DiskCounters.FLUSH_BOUNDS_MICROS.size(); i++) {
            bounds.add(
                    i == DiskCounters.FLUSH_BOUNDS_MICROS.size()
                            ? Double.POSITIVE_INFINITY
                            : DiskCounters.FLUSH_BOUNDS_MICROS.get(i) / MICROS);
            counts.add(store.disk().flushesOfTime(i));
        }
        families.histogram(
                "store_flush_seconds",
                "Duration of flushes of the store's files",
                bounds,
                counts,
                store.disk().flushes().nanos() / NANOS);
    }
}
