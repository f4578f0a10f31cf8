package io.jumpmq.management.api.rings.document;

import io.jumpmq.management.api.status.ProblemKind.Severity;
import org.jspecify.annotations.Nullable;

/**
 * The most serious problem of a ring, or of one destination.
 *
 * @param kind the kind of a row in the list of problems, or {@code unroutable}
 * @param queue the queue that has the problem; null if an exchange has it
 */
public record WorstProblem(
        String kind, String severity, @Nullable String queue) {
    public boolean has(Severity other) {
        return severity.equals(other.text());
    }
}
