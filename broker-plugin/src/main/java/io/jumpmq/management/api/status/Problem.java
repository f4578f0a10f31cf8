package io.jumpmq.management.api.status;

import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds one row of the list of problems: what is wrong with which object, since when, and what to do next. */
public final class Problem {

    /** Messages may wait for a destination for this long before that is a problem, since short waits are normal. */
    public static final long WAIT_MILLIS = 10_000;

    /** The field with a step's {@link Needs}. Only nodes see it, because {@code StepPermissions} replaces it. */
    public static final String NEEDS = "needs";

    /** The field with the message that the advice proposes to skip. Only users who may skip it get the field. */
    public static final String SKIP = "skip";

    /** The field that is true if the advice first offers an explanation by which the message in {@link #SKIP} is healthy. */
    static final String MAY_BE_HEALTHY = "may_be_healthy";

    /** The field with the id of the elastic queue's member that the cause names. */
    public static final String MEMBER = "member";

    private static final List<String> SEVERITIES =
            List.of(Severity.CRITICAL.text(), Severity.WARNING.text(), Severity.INFO.text());

    /** Orders rows by severity. Within one, nodes and then virtual hosts come first, because they concern many queues. */
    public static final Comparator<Map<String, @Nullable Object>> URGENCY = Comparator.comparingInt(
                    (Map<String, @Nullable Object> row) -> rank(String.valueOf(row.get("severity"))))
            .thenComparing(row -> !"node".equals(row.get("type")))
            .thenComparing(row -> !"vhost".equals(row.get("type")));

    /** Orders rows by {@link #URGENCY}, and then the oldest first. */
    public static final Comparator<Map<String, @Nullable Object>> ORDER = URGENCY.thenComparingLong(
                    row -> -Listing.number(row, "age_milliseconds"))
            .thenComparing(row -> String.valueOf(row.get("name")));

    private final Map<String, @Nullable Object> row = new LinkedHashMap<>();

    /**
     * @param type {@code queue}, {@code exchange}, {@code shovel}, {@code vhost} or {@code node}
     * @param vhost null for a node
     */
    public Problem(String type, @Nullable String vhost, String name) {
        row.put("type", type);
        row.put("vhost", vhost);
        row.put("name", name);
    }

    /** 0 for the most serious. */
    public static int rank(String severity) {
        return SEVERITIES.indexOf(severity);
    }

    /** Puts a row's kind and severity into the document of its queue. */
    static void name(Map<String, @Nullable Object> document, Map<String, @Nullable Object> row) {
        document.put("problem", row.get("kind"));
        document.put("problem_severity", row.get("severity"));
    }

    /**
     * Says what is wrong, and since when.
     *
     * @param ageMillis null if it is unknown
     */
    public Problem is(ProblemKind kind, @Nullable Long ageMillis, String cause) {
        return is(kind, false, ageMillis, cause);
    }

    /** The same for a kind that has two severities. */
    public Problem is(ProblemKind kind, boolean isAcute, @Nullable Long ageMillis, String cause) {
        return is(kind, kind.severity(isAcute), ageMillis, cause);
    }

    /** The same with one of the kind's {@linkplain ProblemKind#severities severities}. */
    public Problem is(ProblemKind kind, Severity severity, @Nullable Long ageMillis, String cause) {
        row.put("severity", severity.text());
        row.put("kind", kind.text());
        row.put("age_milliseconds", ageMillis == null ? null : Long.valueOf(Math.max(0, ageMillis)));
        row.put("cause", TenantDocuments.printable(cause));
        return this;
    }

    /** Adds a value that a program needs to carry out the next step. */
    public Problem with(String field, Object value) {
        row.put(field, value);
        return this;
    }

    /** Adds the next step with the permissions that it needs, and returns the row. */
    public Map<String, @Nullable Object> next(String advice, NextCommand command) {
        Needs needs = command.needs();
        if (needs != null) {
            row.put(NEEDS, needs.document());
        }
        return next(advice, command.toString());
    }

    /** Adds a next step that is open to everyone who sees the row, and returns the row. */
    public Map<String, @Nullable Object> next(String advice, String command) {
        row.put("advice", advice);
        row.put("command", command);
        return row;
    }
}
