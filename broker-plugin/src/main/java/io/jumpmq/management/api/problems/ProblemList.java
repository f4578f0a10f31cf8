package io.jumpmq.management.api.problems;

import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The problems of the whole cluster, as one user sees them.
 *
 * @param rows the most serious first
 * @param omitted the number of further rows
 * @param unanswered the nodes whose problems are not all known
 * @param remembered the ended problems that the other nodes have reported, if they were asked for
 */
record ProblemList(
        List<Map<String, @Nullable Object>> rows,
        long omitted,
        List<String> unanswered,
        List<Map<String, @Nullable Object>> remembered) {
    /** Whether the rows have every problem of this kind, for this type of object. If not, a missing one may still exist. */
    boolean hasAll(String type, String kind) {
        if (!unanswered.isEmpty() && !type.equals("node")) {
            return false; // The problems of the queues that a silent node leads are unknown.
        }
        Map<String, @Nullable Object> leastUrgent = Map.of(
                "type", type, "severity", ProblemKind.leastSeverityOf(kind).text());
        return omitted == 0 || Problem.URGENCY.compare(leastUrgent, rows.get(rows.size() - 1)) < 0;
    }
}
