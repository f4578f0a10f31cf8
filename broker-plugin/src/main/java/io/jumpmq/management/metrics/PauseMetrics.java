package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.management.node.Node;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Metrics of operators' pauses of whole queues: always for the elastic queues that this node leads, and for its other
 * queues while they are paused. At most 1,000 queues are reported, the paused ones first.
 */
final class PauseMetrics {
    private static final int MAX_QUEUES = 1000;

    private record Led(QueueRecord queue, @Nullable PausePeriod pause) {}

    private final Node node;

    PauseMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families, List<QueueRecord> notable) {
        notable.stream()
                .flatMap(this::ifLed)
                .filter(led -> led.pause != null || led.queue.isElastic())
                .sorted(Comparator.comparing((Led led) -> led.pause == null).thenComparingLong(led -> led.queue.id()))
                .limit(MAX_QUEUES)
                .forEach(led -> add(families, led.queue, led.pause));
    }

    private Stream<Led> ifLed(QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        return leader == null ? Stream.empty() : Stream.of(new Led(queue, leader.pausePeriod()));
    }

    private void add(MetricFamilies families, QueueRecord queue, @Nullable PausePeriod pause) {
        String[] labels = {"vhost", queue.vhost(), "queue", queue.name()};
        families.gauge("queue_paused", "1 while an operator has paused the whole queue", pause == null ? 0 : 1, labels);
        families.gauge(
                "queue_paused_seconds",
                "For how long the whole queue has been paused",
                pause == null ? 0 : Math.max(0, node.clock().nowMillis() - pause.sinceMillis()) / 1000.0,
                labels);
    }
}
