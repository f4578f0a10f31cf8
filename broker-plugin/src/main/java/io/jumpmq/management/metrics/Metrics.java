package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.metrics.DropCounters;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The node's metrics. They include RabbitMQ's names and labels, so that its dashboards work, and JumpMQ's own metrics
 * of rings, loops and memory. RabbitMQ's series for single queues or connections appear only on request. JumpMQ's own
 * series for single rings, elastic queues and queues with stuck keys are part of {@code /metrics}. The number of both
 * is limited.
 */
final class Metrics {
    private static final String RABBITMQ = "rabbitmq_";
    private static final String JUMPMQ = "jumpmq_";

    private final NodeMetrics node;
    private final TotalMetrics totals;
    private final MessageMetrics messages;
    private final ObjectMetrics objects;
    private final NotableQueues queues;
    private final RingMetrics rings;
    private final ElasticMetrics elastic;
    private final StuckMetrics stuck;
    private final GiveUpMetrics giveUps;
    private final PauseMetrics pauses;
    private final ProblemMetrics problems;
    private final DelayMetrics delays;
    private final ShovelMetrics shovels;
    private final DeduplicationMetrics deduplication;
    private final StoreMetrics store;
    private final ClusterMetrics cluster;
    private final RouterMetrics routers;
    private final ReplicationMetrics replication;
    private final DropCounters drops;
    private final boolean stores;

    Metrics(Node node, Statistics statistics) {
        LoopTotals sums = new LoopTotals(node.broker().loops(), node.broker().counters());
        this.node = new NodeMetrics(node, sums);
        this.totals = new TotalMetrics(node, statistics, sums);
        this.messages = new MessageMetrics(sums);
        this.objects = new ObjectMetrics(node, statistics);
        this.queues = new NotableQueues(node);
        this.rings = new RingMetrics(node);
        this.elastic = new ElasticMetrics(node);
        this.stuck = new StuckMetrics(node);
        this.giveUps = new GiveUpMetrics(node);
        this.pauses = new PauseMetrics(node);
        this.problems = new ProblemMetrics(node);
        this.delays = new DelayMetrics(node);
        this.shovels = new ShovelMetrics(node.broker());
        this.deduplication = new DeduplicationMetrics(node);
        this.store = new StoreMetrics(node.broker().store());
        this.cluster = new ClusterMetrics(node);
        this.routers = new RouterMetrics(node.broker());
        this.replication = new ReplicationMetrics(node);
        this.drops = node.broker().counters().drops();
        this.stores = node.dataDirectory() != null;
    }

    /**
     * The metrics of {@code /metrics}: RabbitMQ's, summed over all queues, channels and connections, and JumpMQ's own.
     */
    MetricSnapshots aggregated() {
        MetricFamilies rabbit = ofNode("aggregated");
        totals.addTo(rabbit);
        replication.addTotalsTo(rabbit);
        messages.addTo(rabbit);
        store.addTo(rabbit);
        return both(rabbit, own());
    }

    /** The metrics of {@code /metrics/per-object}. */
    MetricSnapshots perObject() {
        MetricFamilies rabbit = ofNode("per-object");
        messages.addTo(rabbit);
        objects.addTo(
                rabbit,
                Set.of("queue_metrics", "connection_metrics", "channel_metrics", "ra_metrics"),
                vhost -> true,
                queue -> true);
        store.addTo(rabbit);
        replication.addLatencyTo(rabbit);
        MetricFamilies own = own();
        replication.addQueuesTo(own);
        return both(rabbit, own);
    }

    /**
     * The metrics of {@code /metrics/detailed}: the given families, for the virtual hosts and queues whose names pass the tests.
     */
    MetricSnapshots detailed(Collection<String> families, Predicate<String> vhosts, Predicate<String> queues) {
        MetricFamilies detailed = new MetricFamilies(RABBITMQ + "detailed_");
        objects.addTo(detailed, Set.copyOf(families), vhosts, queues);
        MetricFamilies rabbit = new MetricFamilies(RABBITMQ);
        node.identity(rabbit, "detailed");
        return both(rabbit, detailed);
    }

    private MetricFamilies ofNode(String endpoint) {
        MetricFamilies rabbit = new MetricFamilies(RABBITMQ);
        node.identity(rabbit, endpoint);
        node.addTo(rabbit);
        return rabbit;
    }

    /** JumpMQ's own metrics, such as those of rings, the store and loops. */
    private MetricFamilies own() {
        MetricFamilies own = new MetricFamilies(JUMPMQ);
        List<QueueRecord> notable = queues.find();
        rings.addTo(own);
        elastic.addTo(own, notable);
        stuck.addTo(own, notable);
        giveUps.addTo(own, notable);
        pauses.addTo(own, notable);
        problems.addTo(own, notable);
        delays.addTo(own);
        shovels.addTo(own);
        deduplication.addTo(own);
        node.addOwnTo(own);
        cluster.addTo(own);
        routers.addTo(own);
        replication.addOwnTo(own);
        MessageMetrics.addDrops(own, drops);
        if (stores) {
            store.addOwnTo(own);
        }
        return own;
    }

    private static MetricSnapshots both(MetricFamilies one, MetricFamilies other) {
        List<MetricSnapshot> all = new ArrayList<>();
        one.done().forEach(all::add);
        other.done().forEach(all::add);
        return new MetricSnapshots(all);
    }
}
