package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.management.node.Node;
import java.util.Comparator;
import java.util.List;

/** Metrics of message deduplication, for the queues that this node leads. */
record DeduplicationMetrics(Node node) {
    /**
     * The most queues that get their own series. The oldest queues are chosen, so that the set is stable between
     * scrapes.
     */
    private static final int MAX_QUEUES = 1000;

    void addTo(MetricFamilies families) {
        List<QueueRecord> queues = node.broker().catalog().vhosts().stream()
                .filter(vhost -> !vhost.idSources().isEmpty())
                .flatMap(vhost -> vhost.queues().stream())
                .filter(queue -> queue.settings().deduplication().isEnabled()
                        && node.broker().queues().runs(queue))
                .sorted(Comparator.comparingLong(QueueRecord::id))
                .toList();
        queues.stream().limit(MAX_QUEUES).forEach(queue -> add(families, queue));
        families.gauge(
                "deduplication_queues_omitted",
                "Deduplicating queues without series of their own",
                Math.max(0, queues.size() - MAX_QUEUES));
    }

    private static void add(MetricFamilies families, QueueRecord queue) {
        QueueCounters counters = queue.port().figures().counters();
        String[] labels = {"vhost", queue.vhost(), "queue", queue.name()};
        families.counter("deduplication_duplicates", "Messages discarded as duplicates", counters.duplicates(), labels);
        families.gauge("deduplication_ids", "Message ids in the window", counters.ids(), labels);
        families.counter(
                "deduplication_evicted_ids",
                "Ids that left the window early, at its limit",
                counters.evictedIds(),
                labels);
        families.gauge(
                "deduplication_window_seconds", "The window in effect", counters.windowMillis() / 1000.0, labels);
    }
}
