package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.StuckQueue;
import java.util.List;

/**
 * Metrics of stuck keys: always for the elastic queues that this node leads, and for its other queues while they have
 * stuck keys. At most 1,000 queues are reported, starting with the one whose key has been stuck longest. Keys never
 * appear as labels.
 */
final class StuckMetrics {
    private static final int MAX_QUEUES = 1000;

    private final Node node;

    StuckMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families, List<QueueRecord> notable) {
        StuckQueue.among(
                        node,
                        notable.stream(),
                        one -> one.hasStuckKeys() || one.queue().isElastic())
                .limit(MAX_QUEUES)
                .forEach(one -> add(families, one));
    }

    private static void add(MetricFamilies families, StuckQueue stuck) {
        StuckFigures figures = stuck.figures();
        String[] labels = {
            "vhost", stuck.queue().vhost(), "queue", stuck.queue().name()
        };
        families.gauge(
                "stuck_keys",
                "Keys that are retrying, redelivered, paused or unacknowledged for too long",
                figures.stuckKeys(),
                labels);
        families.gauge(
                "stuck_oldest_seconds",
                "Age of the oldest stuck key; 0 while that is within the expected wait, or only held by a working consumer",
                stuck.isHarmless() ? 0 : stuck.oldestMillis() / 1000.0,
                labels);
        families.gauge("stuck_paused_keys", "Keys that wait for an operator", figures.pausedKeys(), labels);
        families.gauge("stuck_parked_keys", "Keys that wait while others pass them", figures.parkedKeys(), labels);
        families.gauge("stuck_parked_messages", "Ready messages of parked keys", figures.parkedMessages(), labels);
        families.gauge(
                "stuck_held_buckets",
                "Buckets that wait because the node has no memory for their parked keys",
                figures.heldBuckets(),
                labels);
    }
}
