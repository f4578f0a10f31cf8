package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.node.RingQueue;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A queue's row in the list of problems, for simulated nodes, which have no HTTP API. */
public record ListedProblem(
        String queue,
        String kind,
        String severity,
        @Nullable String tenant,
        String cause) {
    /** The rows that a queue's leader reports to a user who may read the queue. */
    public static List<ListedProblem> of(VirtualHost vhost, QueueRecord queue, QueueLeader leader, long nowMillis) {
        return reported(vhost, queue, leader, false, nowMillis).toList();
    }

    /** The same for a queue that is bound to a ring. The row {@code abandoned} stands for all those of {@link UnservedProblem}. */
    public static List<ListedProblem> ofBound(
            VirtualHost vhost, ExchangeRecord ring, QueueRecord queue, QueueLeader leader, long nowMillis) {
        boolean isUnserved = RingQueue.of(ring, queue, RingQueue.Membership.BOUND, leader, nowMillis)
                .mayBeUnserved();
        return Stream.concat(
                        reported(vhost, queue, leader, isUnserved, nowMillis),
                        isUnserved
                                ? Stream.of(new ListedProblem(queue.name(), "abandoned", "critical", null, ""))
                                : Stream.empty())
                .toList();
    }

    /** All fields of the rows that a user gets who may not read the queue. */
    public static String textForMonitor(VirtualHost vhost, QueueRecord queue, QueueLeader leader, long nowMillis) {
        return new QueueProblems(vhost, queue, leader, () -> false, nowMillis, 0)
                .rows(() -> false)
                .toString();
    }

    private static Stream<ListedProblem> reported(
            VirtualHost vhost, QueueRecord queue, QueueLeader leader, boolean isUnserved, long nowMillis) {
        return new QueueProblems(vhost, queue, leader, () -> true, nowMillis, 0)
                .rows(() -> isUnserved).stream()
                        .map(row -> new ListedProblem(
                                queue.name(),
                                String.valueOf(row.get("kind")),
                                String.valueOf(row.get("severity")),
                                (String) row.get("tenant"),
                                String.valueOf(row.get("cause"))));
    }
}
