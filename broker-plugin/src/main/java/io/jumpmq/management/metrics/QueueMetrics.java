package io.jumpmq.management.metrics;

import io.jumpmq.broker.queue.stats.QueueSums;

/**
 * The metric families for the contents of queues. Each value is a sum over either one queue, with its
 * labels, or all queues of the node.
 */
final class QueueMetrics {
    private final MetricFamilies families;
    private final QueueSums queues;
    private final String[] labels;

    QueueMetrics(MetricFamilies families, QueueSums queues, String... labels) {
        this.families = families;
        this.queues = queues;
        this.labels = labels;
    }

    /** RabbitMQ's group {@code queue_coarse_metrics}. */
    void addCoarse() {
        gauge("messages_ready", "Messages ready to be delivered", queues.ready());
        gauge("messages_unacked", "Messages delivered and not acknowledged", queues.unacknowledged());
        gauge("messages", "Messages ready and unacknowledged", queues.messages());
    }

    /** RabbitMQ's group {@code queue_consumer_count}. */
    void addConsumers() {
        gauge("consumers", "Consumers on a queue", queues.consumers());
    }

    /**
     * RabbitMQ's group {@code queue_metrics}, which includes the other two.
     *
     * @param published the messages that the queues have accepted
     */
    void addAll(long published) {
        addCoarse();
        addConsumers();
        gauge("messages_bytes", "Body bytes of ready and unacknowledged messages", queues.bytes());
        gauge("messages_ram_bytes", "Body bytes in memory", queues.heldBytes());
        gauge("messages_paged_out", "Messages paged out to disk", queues.pagedOut());
        gauge("messages_persistent", "Persistent messages", queues.persistent());
        gauge("messages_persistent_bytes", "Body bytes of persistent messages", queues.persistentBytes());
        families.counter("queue_messages_published", "Messages published to queues", published, labels);
    }

    /**
     * Adds the totals of the whole node, including the families that single queues do not have.
     *
     * @param published the messages that the node's queues have accepted, including queues that it no longer has
     */
    void addTotals(long published) {
        addAll(published);
        gauge("messages_ready_bytes", "Body bytes of ready messages", queues.readyBytes());
        gauge("messages_unacked_bytes", "Body bytes of unacknowledged messages", queues.unacknowledgedBytes());
        gauge("messages_ram", "Messages in memory", queues.messages() - queues.pagedOut());
        gauge("messages_ready_ram", "Ready messages in memory", queues.ready() - queues.pagedOut());
        gauge("messages_unacked_ram", "Unacknowledged messages in memory", queues.unacknowledged());
        long pagedOutBytes = Math.max(0, queues.bytes() - queues.heldBytes());
        families.gauge("queue_messages_paged_out_bytes", "Body bytes paged out to disk", pagedOutBytes, labels);
    }

    private void gauge(String name, String help, long value) {
        families.gauge("queue_" + name, help, value, labels);
    }
}
