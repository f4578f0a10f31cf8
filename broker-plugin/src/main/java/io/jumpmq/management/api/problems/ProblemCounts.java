package io.jumpmq.management.api.problems;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.api.status.ProblemScan;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the problems that a node finds without asking another: those of the queues that it leads, its refusal of clients and of their requests, its certificates, and a heap that objects fill.
 */
public final class ProblemCounts {
    /** The kinds that it counts. The others need the reports of several nodes, or would be counted by each. */
    public static final List<ProblemKind> KINDS = List.copyOf(EnumSet.complementOf(EnumSet.of(
            ProblemKind.NODE_ABSENT,
            ProblemKind.NODE_UNANSWERED,
            ProblemKind.DISK_ALARM,
            ProblemKind.DISK_LOW,
            ProblemKind.CLOCK_DIFFERS,
            ProblemKind.QUEUES_DOWN,
            ProblemKind.UNDER_REPLICATED,
            ProblemKind.UNROUTABLE,
            ProblemKind.ABANDONED,
            ProblemKind.STRANDED,
            ProblemKind.UNBOUND,
            ProblemKind.WEIGHT_UNDONE,
            ProblemKind.WEIGHT_FLAPPING,
            ProblemKind.NESTED_RINGS,
            ProblemKind.SHOVEL_STOPPED,
            ProblemKind.SHOVEL_WAITING,
            ProblemKind.DEFINITION_DIFFERS)));

    /** A problem of one queue. */
    public record OfQueue(String vhost, String queue, String kind, String severity) {}

    private final Map<List<String>, Long> counts;
    private final List<OfQueue> ofQueues;

    /** @param queues must include all of this node's queues that have a problem */
    public ProblemCounts(Node node, List<QueueRecord> queues) {
        List<Map<String, @Nullable Object>> rows = new ArrayList<>();
        ProblemScan scan = new ProblemScan(node);
        queues.forEach(queue -> rows.addAll(scan.rowsWithoutKeys(queue)));
        this.ofQueues = rows.stream()
                .sorted(Problem.ORDER)
                .map(row -> new OfQueue(
                        String.valueOf(row.get("vhost")),
                        String.valueOf(row.get("name")),
                        String.valueOf(row.get("kind")),
                        String.valueOf(row.get("severity"))))
                .distinct()
                .toList();
        rows.addAll(new NodeProblems(node).own(null));
        HeapProblem.of(node, vhost -> false).ifPresent(rows::add);
        rows.addAll(RefusalProblems.of(node, requester -> true));
        this.counts = rows.stream()
                .collect(Collectors.groupingBy(
                        row -> List.of(String.valueOf(row.get("kind")), String.valueOf(row.get("severity"))),
                        Collectors.counting()));
    }

    /** The most serious first. */
    public List<OfQueue> ofQueues() {
        return ofQueues;
    }

    public long of(ProblemKind kind, Severity severity) {
        return counts.getOrDefault(List.of(kind.text(), severity.text()), 0L);
    }
}
