package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.node.Node;
import java.util.List;

/**
 * Metrics of the elastic queues that this node leads. There is no series per member, because an anonymous member gets a
 * new id each time it joins.
 */
final class ElasticMetrics {
    /**
     * The most queues that get their own series. The oldest queues are chosen, so that the set is stable between
     * scrapes.
     */
    private static final int MAX_QUEUES = 1000;

    private final Node node;

    ElasticMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families, List<QueueRecord> notable) {
        List<QueueRecord> queues =
                notable.stream().filter(QueueRecord::isElastic).toList();
        queues.stream().limit(MAX_QUEUES).forEach(queue -> add(families, queue));
        families.gauge(
                "elastic_queues_omitted",
                "Elastic queues without series of their own",
                Math.max(0, queues.size() - MAX_QUEUES));
    }

    private void add(MetricFamilies families, QueueRecord queue) {
        ElasticFigures figures = queue.port().elasticFigures();
        if (figures == null) {
            return;
        }
        String[] labels = {"vhost", queue.vhost(), "queue", queue.name()};
        families.gauge("elastic_members", "Members, with those in their grace period", figures.members(), labels);
        families.gauge(
                "elastic_needed_consumers",
                "Consumers that the queue needs, without parked keys, and at most its buckets with work and what its limits let work",
                figures.verdict().neededConsumers(),
                labels);
        families.gauge(
                "elastic_prefetched_without_limit_messages",
                "Messages that are delayed in the buffer of a consumer without a prefetch limit",
                figures.verdict().prefetchedWithoutLimit(),
                labels);
        long handOverMillis = figures.longestWaitMillis(node.clock().nowMillis());
        Verdict.Kind kind = figures.verdict().kind();
        families.gauge(
                "elastic_high_prefetch",
                "1 while consumers are idle because another has prefetched their messages",
                kind == Verdict.Kind.HIGH_PREFETCH ? 1 : 0,
                labels);
        families.gauge(
                "elastic_failing_member",
                "1 while a member fails every message and others succeed",
                kind == Verdict.Kind.FAILING_MEMBER ? 1 : 0,
                labels);
        families.gauge(
                "elastic_frequent_failures",
                "1 while at least a quarter of the messages fail at their first attempt",
                kind == Verdict.Kind.FREQUENT_FAILURES ? 1 : 0,
                labels);
        TenantFigures tenants = figures.tenants();
        if (tenants != null) {
            families.gauge("elastic_tenants", "Tenants with messages", tenants.total(), labels);
            families.gauge(
                    "elastic_tenants_held_back",
                    "Tenants whose ready messages wait for a pause, a back-off, an outage or a limit",
                    tenants.heldBack(),
                    labels);
            families.gauge(
                    "elastic_tenant_flood_messages",
                    "Ready messages of a tenant whose backlog is far above that of most others",
                    tenants.flooding() == null ? 0 : tenants.flooding().ready(),
                    labels);
        }
        OutageFigures outage = figures.outage();
        families.gauge("elastic_outage", "1 while all keys fail", outage == null ? 0 : 1, labels);
        families.gauge(
                "elastic_outage_seconds",
                "For how long all keys have failed",
                outage == null ? 0 : outage.durationMillis() / 1000.0,
                labels);
        families.gauge(
                "elastic_limited",
                "1 while messages wait for the queue's delivery-rate or max-unacked, or for its back-off",
                kind == Verdict.Kind.LIMITED || kind == Verdict.Kind.BACKING_OFF ? 1 : 0,
                labels);
        families.gauge(
                "elastic_recovering",
                "1 while the consumers clear the backlog of an outage",
                kind == Verdict.Kind.RECOVERING ? 1 : 0,
                labels);
        families.counter(
                "elastic_outages",
                "Times that all keys have begun to fail",
                figures.failures().outages(),
                labels);
        families.counter(
                "elastic_failed_attempts",
                "Deliveries that were requeued by their consumer, timed out, or made their consumer go away",
                figures.failures().attempts(),
                labels);
        families.counter(
                "elastic_timeouts",
                "Deliveries that exceeded the consumer timeout",
                figures.failures().timeouts(),
                labels);
        families.counter(
                "elastic_buckets_moved",
                "Buckets that went from one member to another",
                figures.bucketsMoved(),
                labels);
        families.gauge(
                "elastic_buckets_waiting", "Buckets that wait for a hand-over", figures.bucketsWaiting(), labels);
        families.gauge(
                "elastic_longest_wait_seconds",
                "Age of the oldest hand-over that waits; 0 within the queue's expected wait",
                handOverMillis < queue.settings().expectedWaitMillis() ? 0 : handOverMillis / 1000.0,
                labels);
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        families.gauge(
                "elastic_within_expected_wait",
                "1 while the queue has an expected wait, and no message exceeds it",
                leader != null && leader.waitsAsExpected() ? 1 : 0,
                labels);
        families.gauge(
                "elastic_ready_messages",
                "Messages ready to be delivered, with or without members",
                queue.port().figures().ready(),
                labels);
        families.gauge(
                "elastic_largest_backlog_messages",
                "Ready messages of the member that has the most",
                figures.largestBacklog(),
                labels);
        families.counter(
                "elastic_messages_without_key", "Messages published without a key", figures.withoutKey(), labels);
        families.gauge(
                "elastic_skewed",
                "1 while nearly all messages fall into one bucket",
                figures.crowdedBucket() < 0 ? 0 : 1,
                labels);
    }
}
