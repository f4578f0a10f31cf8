package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.GiveUps;
import io.jumpmq.management.node.Node;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Metrics of queues that give up a large share of their messages: always for the elastic queues that this node leads,
 * and for its other queues while they do so. At most 1,000 queues are reported, starting with those that do.
 */
final class GiveUpMetrics {
    private static final int MAX_QUEUES = 1000;

    private record Series(QueueRecord queue, @Nullable GiveUps giveUps) {}

    private final Node node;

    GiveUpMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families, List<QueueRecord> notable) {
        long nowMillis = node.clock().nowMillis();
        notable.stream()
                .flatMap(queue -> series(queue, nowMillis))
                .filter(one -> one.giveUps != null || one.queue.isElastic())
                .sorted(Comparator.comparing((Series one) -> one.giveUps == null)
                        .thenComparingLong(one -> one.queue.id()))
                .limit(MAX_QUEUES)
                .forEach(one -> add(families, one.queue, one.giveUps));
    }

    private Stream<Series> series(QueueRecord queue, long nowMillis) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        return leader == null ? Stream.of() : Stream.of(new Series(queue, leader.giveUps(nowMillis)));
    }

    private static void add(MetricFamilies families, QueueRecord queue, @Nullable GiveUps giveUps) {
        String[] labels = {"vhost", queue.vhost(), "queue", queue.name()};
        families.gauge(
                "queue_given_up_messages",
                "Messages that were rejected or reached the delivery limit, for ten minutes after their share was large",
                giveUps == null ? 0 : giveUps.messages(),
                labels);
        families.gauge(
                "queue_given_up_dropped_messages",
                "Those of the given-up messages that have reached no dead-letter queue",
                giveUps == null ? 0 : giveUps.dropped(),
                labels);
    }
}
