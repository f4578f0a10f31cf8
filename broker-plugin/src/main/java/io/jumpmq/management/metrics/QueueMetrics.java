package io.jumpmq.management.metrics;

import io.jumpmq.broker.queue.stats.QueueFigures;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The metric families for the contents of queues. Each value is a sum over a list of queues: either one queue, with its
 * labels, or all queues of the node.
 */
final class QueueMetrics {
    private final MetricFamilies families;
    private final List<QueueFigures> queues;
    private final String[] labels;

    QueueMetrics(MetricFamilies families, List<QueueFigures> queues, String... labels) {
        this.families = families;
        this.queues = queues;
        this.labels = labels;
    }

    /** RabbitMQ's group {@code queue_coarse_metrics}. */
    void addCoarse() {
        gauge("messages_ready", "Messages ready to be delivered", QueueFigures::ready);
        gauge("messages_unacked", "Messages delivered and not acknowledged", QueueFigures::unacknowledged);
        gauge("messages", "Messages ready and unacknowledged", QueueMetrics::messages);
    }

    /** RabbitMQ's group {@code queue_consumer_count}. */
    void addConsumers() {
        gauge("consumers", "Consumers on a queue", QueueFigures::consumers);
    }

    /** RabbitMQ's group {@code queue_metrics}, which includes the other two. */
    void addAll() {
        addAll(sum(queue -> queue.counters().published()));
    }

    private void addAll(long published) {
        addCoarse();
        addConsumers();
        gauge("messages_bytes", "Body bytes of ready and unacknowledged messages", QueueMetrics::bytes);
        gauge("messages_ram_bytes", "Body bytes in memory", QueueFigures::heldBytes);
        gauge("messages_paged_out", "Messages paged out to disk", QueueFigures::pagedOut);
        gauge("messages_persistent", "Persistent messages", QueueFigures::persistent);
        gauge("messages_persistent_bytes", "Body bytes of persistent messages", QueueFigures::persistentBytes);
        families.counter("queue_messages_published", "Messages published to queues", published, labels);
    }

    /**
     * Adds the totals of the whole node, including the families that single queues do not have.
     *
     * @param published the messages that the node's queues have accepted, including queues that it no longer has
     */
    void addTotals(long published) {
        addAll(published);
        gauge("messages_ready_bytes", "Body bytes of ready messages", QueueFigures::readyBytes);
        gauge("messages_unacked_bytes", "Body bytes of unacknowledged messages", QueueFigures::unacknowledgedBytes);
        gauge("messages_ram", "Messages in memory", queue -> messages(queue) - queue.pagedOut());
        gauge("messages_ready_ram", "Ready messages in memory", queue -> (long) queue.ready() - queue.pagedOut());
        gauge("messages_unacked_ram", "Unacknowledged messages in memory", QueueFigures::unacknowledged);
        long pagedOutBytes = Math.max(0, sum(queue -> bytes(queue) - queue.heldBytes()));
        families.gauge("queue_messages_paged_out_bytes", "Body bytes paged out to disk", pagedOutBytes, labels);
    }

    private static long messages(QueueFigures queue) {
        return (long) queue.ready() + queue.unacknowledged();
    }

    private static long bytes(QueueFigures queue) {
        return queue.readyBytes() + queue.unacknowledgedBytes();
    }

    private void gauge(String name, String help, ToLongFunction<QueueFigures> of) {
        families.gauge("queue_" + name, help, sum(of), labels);
    }

    private long sum(ToLongFunction<QueueFigures> of) {
        return queues.stream().mapToLong(of).sum();
    }
}
