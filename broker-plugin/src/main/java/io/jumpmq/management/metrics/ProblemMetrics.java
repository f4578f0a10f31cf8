package io.jumpmq.management.metrics;


import io.jumpmq.management.api.ProblemCounts;
import io.jumpmq.management.api.ProblemKind;
import io.jumpmq.management.api.ProblemKind.Severity;
import io.jumpmq.management.node.Node;
import java.util.EnumSet;

/** The number of this node's problems of each kind. It has no series for single queues, so it covers any number of them. */
final class ProblemMetrics {
    private final Node node;

    ProblemMetrics(Node node) {
        this.node = node;
    }

    void addTo(MetricFamilies families) {
        ProblemCounts counts = new ProblemCounts(node);
        for (ProblemKind kind : ProblemCounts.KINDS) {
 for (Severity severity : EnumSet.of(kind.severity(false), kind.severity(true))) {
                families.gauge(
                        "problems",
                        "Problems of this node and of the queues that it leads, as 'jumpmq problems' lists them",
                        counts.of(kind, severity),
                        "kind", kind.text(), "severity", severity.text());
            }
        }
    }
}
