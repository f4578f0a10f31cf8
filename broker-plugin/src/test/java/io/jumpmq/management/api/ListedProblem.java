package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A queue's row in the list of problems, for simulated nodes, which have no HTTP API. */
public record ListedProblem(
        String queue, String kind, @Nullable String tenant, String cause) {
    /** The rows that a queue's leader reports to a user who may read the queue. */
    public static List<ListedProblem> of(VirtualHost vhost, QueueRecord queue, QueueLeader leader, long nowMillis) {
        return new QueueProblems(vhost, queue, leader, () -> true, nowMillis, 0)
                .rows(() -> false).stream()
                        .map(row -> new ListedProblem(
                                queue.name(),
                                String.valueOf(row.get("kind")),
                                (String) row.get("tenant"),
                                String.valueOf(row.get("cause"))))
                        .toList();
    }
}
