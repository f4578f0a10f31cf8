package io.jumpmq.management.api.rings;

import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The most serious problem of a ring, or of one destination. The API writes this record, and the command line reads it.
 *
 * @param kind the kind of a row in the list of problems, or {@code unroutable}. It is a text, because another release may have
 *     further kinds
 * @param queue the queue that has the problem; null if an exchange has it
 */
public record WorstProblem(
        String kind, String severity, @Nullable String queue) {
    /** The field that holds it in the document of a ring or of a destination. */
    public static final String FIELD = "worst_problem";

    static final WorstProblem UNROUTABLE = new WorstProblem(RingDeadEnds.KIND, Severity.CRITICAL.text(), null);

    static WorstProblem down(String queue) {
        return new WorstProblem(ProblemKind.QUEUES_DOWN.text(), Severity.CRITICAL.text(), queue);
    }

    static WorstProblem of(Map<String, @Nullable Object> row) {
        return new WorstProblem(
                String.valueOf(row.get("kind")),
                String.valueOf(row.get("severity")),
                "queue".equals(row.get("type")) ? String.valueOf(row.get("name")) : null);
    }

    public boolean has(Severity other) {
        return severity.equals(other.text());
    }
}
