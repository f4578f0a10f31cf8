package io.jumpmq.management.api.nodes;

import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.ProcessStats;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A node's memory use, in JumpMQ's categories and in RabbitMQ's. */
final class MemoryDocuments {
    /**
     * The value reported as {@code mem_calculation_strategy}. It is "counted" because the memory alarm counts only the
     * memory of messages and connections, not that of the whole process.
     */
    static final String STRATEGY = "counted";

    /** RabbitMQ's categories that JumpMQ lacks or does not measure separately. rabbitmqadmin requires them. */
    private static final List<String> EMPTY_CATEGORIES = List.of(
            "atom",
            "connection_channels",
            "connection_readers",
            "connection_writers",
            "metadata_store",
            "metadata_store_ets",
            "metrics",
            "mgmt_db",
            "mnesia",
            "msg_index",
            "other_ets",
            "plugins",
            "queue_procs",
            "quorum_ets",
            "quorum_queue_dlx_procs",
            "quorum_queue_procs",
            "reserved_unallocated",
            "stream_queue_coordinator_procs",
            "stream_queue_procs",
            "stream_queue_replica_reader_procs");

    private final Node node;
    private final long counted;
    private final long connections;
    private final long resident = ProcessStats.now().residentBytes();
    private final long heap = Runtime.getRuntime().totalMemory();
    private final long heapUsed = heap - Runtime.getRuntime().freeMemory();
    private final long code =
            ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage().getUsed();

    /** Measures the node's memory. */
    MemoryDocuments(Node node) {
        this.node = node;
        this.connections = node.memory().connections().heldBytes();
        this.counted = Math.max(connections, node.memory().heldBytes());
    }

    Map<String, Object> inBytes() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("messages", counted - connections);
        map.put("connections", connections);
        map.put("counted", counted);
        map.put("counted_limit", node.memory().limitBytes());
        map.put("connections_limit", node.memory().connections().sharedBytes());
        map.put("heap_used", heapUsed);
        long limit = Runtime.getRuntime().maxMemory();
        map.put("total", Map.of("rss", resident, "allocated", heap, "limit", limit, "erlang", heapUsed + code));
        map.put("strategy", STRATEGY);
        map.putAll(categories());
        return Map.of("memory", map);
    }

    Map<String, Object> inPercent() {
        Map<String, Long> map = categories();
        double total = map.values().stream().mapToLong(Long::longValue).sum();
        map.replaceAll((category, bytes) -> Math.round(100 * (bytes / total)));
        map.put("total", 100L);
        return Map.of("memory", map);
    }

    private Map<String, Long> categories() {
        Map<String, Long> map = new LinkedHashMap<>();
        map.put("binary", counted - connections);
        map.put("connection_other", connections);
        map.put("other_proc", Math.max(0, heapUsed - counted));
        map.put("allocated_unused", heap - heapUsed);
        map.put("code", code);
        map.put("other_system", Math.max(0, resident - heap - code));
        EMPTY_CATEGORIES.forEach(category -> map.put(category, 0L));
        return map;
    }
}
