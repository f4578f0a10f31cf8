package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueSums;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Metrics of single queues, connections and channels. The cap of {@link #MAX_OBJECTS} applies separately to queues and
 * to connections; all channels of a reported connection are included.
 */
final class ObjectMetrics {
    static final int MAX_OBJECTS = 50_000;

    /** The library sorts each family by its labels, which costs little if they are in this order already. */
    private static final Comparator<QueueRecord> BY_LABELS =
            Comparator.comparing(QueueRecord::name).thenComparing(QueueRecord::vhost);

    private final Node node;
    private final Statistics statistics;

    ObjectMetrics(Node node, Statistics statistics) {
        this.node = node;
        this.statistics = statistics;
    }

    /** Adds the requested families. {@code wanted} has RabbitMQ's names for groups of families. */
    void addTo(MetricFamilies families, Set<String> wanted, Predicate<String> vhosts, Predicate<String> names) {
        boolean coarse = wanted.contains("queue_coarse_metrics") || wanted.contains("queue_metrics");
        boolean consumers = wanted.contains("queue_consumer_count") || wanted.contains("queue_metrics");
        if (coarse || consumers) {
            boolean all = wanted.contains("queue_metrics");
            List<QueueRecord> queues = node.broker().catalog().vhosts().stream()
                    .filter(vhost -> vhosts.test(vhost.name()))
                    .flatMap(vhost -> node.queues(vhost).stream())
                    .filter(queue -> names.test(queue.name()))
                    .limit(MAX_OBJECTS)
                    .sorted(BY_LABELS)
                    .toList();
            queues.forEach(queue -> queue(families, queue, coarse, consumers, all));
            if (all) {
                heads(families, queues);
                queues.forEach(queue -> capacity(families, queue));
            }
        }
        if (wanted.contains("ra_metrics")) {
            ReplicaHealth.quorumQueues(node.broker().catalog().vhosts())
                    .filter(queue -> vhosts.test(queue.vhost())
                            && names.test(queue.name())
                            && node.broker().queues().runs(queue))
                    .limit(MAX_OBJECTS)
                    .forEach(queue -> ReplicationMetrics.addQueue(families, node, queue));
        }
        boolean connections = wanted.contains("connection_coarse_metrics") || wanted.contains("connection_metrics");
        boolean channels = wanted.contains("channel_metrics");
        if (connections || channels) {
            int left = MAX_OBJECTS;
            for (ConnectionInfo connection : statistics.connections()) {
                if (vhosts.test(connection.vhost()) && left-- > 0) {
                    if (connections) {
                        connection(families, connection, wanted.contains("connection_metrics"));
                    }
                    if (channels) {
                        connection.channels().forEach(channel -> channel(families, connection, channel));
                    }
                }
            }
        }
    }

    private void heads(MetricFamilies families, List<QueueRecord> queues) {
        Map<Long, Long> timestamps = statistics.headTimestamps(queues);
        for (QueueRecord queue : queues) {
            Long timestamp = timestamps.get(queue.id());
            if (timestamp != null) {
                families.gauge(
                        "queue_head_message_timestamp",
                        "Timestamp property of the message at the head of the queue",
                        timestamp,
                        "vhost",
                        queue.vhost(),
                        "queue",
                        queue.name());
            }
        }
    }

    private void capacity(MetricFamilies families, QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        double share = leader == null ? 0 : leader.consumerCapacity(node.clock().nowMillis());
        for (String name : List.of("queue_consumer_capacity", "queue_consumer_utilisation")) {
            families.gauge(
                    name,
                    "Share of the recent time in which the queue could deliver at once",
                    share,
                    "vhost",
                    queue.vhost(),
                    "queue",
                    queue.name());
        }
    }

    private static void queue(
            MetricFamilies families, QueueRecord queue, boolean coarse, boolean consumers, boolean all) {
        QueueFigures figures = queue.port().figures();
        QueueMetrics metrics =
                new QueueMetrics(families, QueueSums.of(figures), "vhost", queue.vhost(), "queue", queue.name());
        if (all) {
            metrics.addAll(figures.counters().published());
            return;
        }
        if (coarse) {
            metrics.addCoarse();
        }
        if (consumers) {
            metrics.addConsumers();
        }
    }

    private static void connection(MetricFamilies families, ConnectionInfo connection, boolean all) {
        String[] labels = {"connection", connection.name()};
        families.counter(
                "connection_incoming_bytes",
                "Bytes received",
                connection.socket().receivedBytes(),
                labels);
        families.counter(
                "connection_outgoing_bytes", "Bytes sent", connection.socket().sentBytes(), labels);
        if (all) {
            families.counter(
                    "connection_incoming_packets",
                    "Reads from the socket",
                    connection.socket().reads(),
                    labels);
            families.counter(
                    "connection_outgoing_packets",
                    "Writes to the socket",
                    connection.socket().writes(),
                    labels);
            families.gauge(
                    "connection_channels",
                    "Channels of the connection",
                    connection.channels().size(),
                    labels);
        }
    }

    private static void channel(MetricFamilies families, ConnectionInfo connection, ChannelInfo channel) {
        TotalMetrics.channels(families, List.of(channel), "channel", connection.name() + " (" + channel.number() + ")");
    }
}
