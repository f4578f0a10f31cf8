package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.api.problems.ProblemCounts;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.node.Node;
import java.util.List;

/** The number of this node's problems of each kind, and a series for each of the most serious problems of its queues. */
final class ProblemMetrics {
    private static final int MAX_SERIES = 1_000;

    private final Node node;

    ProblemMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families, List<QueueRecord> notable) {
        families.gauge(
                "system_time_seconds",
                "The system clock, in seconds since 1970",
                node.clock().wallMillis() / 1000.0);
        ProblemCounts counts = new ProblemCounts(node, notable);
        counts.ofQueues().stream()
                .limit(MAX_SERIES)
                .forEach(problem -> families.gauge(
                        "queue_problem",
                        "1 for each problem of a queue",
                        1,
                        "vhost",
                        problem.vhost(),
                        "queue",
                        problem.queue(),
                        "kind",
                        problem.kind(),
                        "severity",
                        problem.severity()));
        for (ProblemKind kind : ProblemCounts.KINDS) {
            for (Severity severity : kind.severities()) {
                families.gauge(
                        "problems",
                        "Problems of this node and of the queues that it leads, as 'jumpmq problems' lists them",
                        counts.of(kind, severity),
                        "kind",
                        kind.text(),
                        "severity",
                        severity.text());
            }
        }
    }
}
