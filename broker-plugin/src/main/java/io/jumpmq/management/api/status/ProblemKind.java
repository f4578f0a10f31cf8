package io.jumpmq.management.api.status;

import io.jumpmq.broker.queue.stats.Verdict;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The states that need an operator, each with its name and severity. The list of problems, the queues' documents, the pages
 * and the metrics all take them from here, and tests compare the alert rules and the runbook with it. A kind with two severities has the second while it is <i>acute</i>, and may also have one between them; the runbook says when.
 */
public enum ProblemKind {
    NODE_ABSENT(Severity.CRITICAL),
    NODE_UNANSWERED(Severity.WARNING, Severity.CRITICAL),
    OUT_OF_SERVICE(Severity.WARNING, Severity.CRITICAL),
    CONNECTION_LIMIT(Severity.CRITICAL),
    MEMORY_ALARM(Severity.WARNING, Severity.CRITICAL),
    DISK_ALARM(Severity.CRITICAL),
    DISK_LOW(Severity.WARNING),
    FORMER_NODE(Severity.WARNING),
    CLOCK_DIFFERS(Severity.WARNING),
    CERTIFICATE_EXPIRING(Severity.INFO, Severity.CRITICAL),
    QUEUES_DOWN(Severity.CRITICAL),
    UNDER_REPLICATED(Severity.WARNING),
    STOPPED(Severity.CRITICAL),
    OUTAGE(Severity.CRITICAL),
    RECOVERING(Severity.INFO),
    FREQUENT_FAILURES(Severity.WARNING),
    FAILING_MEMBER(Severity.WARNING),
    REQUESTS_REFUSED(Severity.WARNING),
    STUCK_KEYS(Severity.INFO, Severity.WARNING),
    HANGING(Severity.INFO, Severity.CRITICAL),
    DROPPING(Severity.CRITICAL),
    DEAD_LETTERING(Severity.WARNING),
    DEAD_LETTERS_WAITING(Severity.WARNING),
    KEY_MEMORY(Severity.CRITICAL),
    BEHIND(Severity.INFO, Severity.CRITICAL),
    NO_CONSUMERS(Severity.WARNING, Severity.CRITICAL),
    NEEDS_CONSUMERS(Severity.WARNING, Severity.CRITICAL),
    HOT_KEY(Severity.WARNING, Severity.CRITICAL),
    NO_KEY(Severity.WARNING, Severity.CRITICAL),
    SLOW_MEMBER(Severity.WARNING, Severity.CRITICAL),
    BUSY_MEMBER(Severity.INFO, Severity.WARNING),
    NO_PREFETCH_LIMIT(Severity.WARNING, Severity.CRITICAL),
    HIGH_PREFETCH(Severity.WARNING, Severity.CRITICAL),
    FLOOD(Severity.WARNING),
    TENANT_OUTAGE(Severity.WARNING),
    TENANT_FAILING(Severity.WARNING),
    PAUSED(Severity.INFO),
    TENANT_PAUSED(Severity.INFO),
    LIMITED(Severity.INFO),
    TENANT_LIMITED(Severity.INFO),
    BACKING_OFF(Severity.INFO),
    TENANT_BACKING_OFF(Severity.INFO),
    UNROUTABLE(Severity.CRITICAL),
    ABANDONED(Severity.CRITICAL),
    STRANDED(Severity.CRITICAL),
    UNBOUND(Severity.CRITICAL),
    RETIREMENT_BLOCKED(Severity.CRITICAL),
    RING_WAIT(Severity.INFO),
    WEIGHT_UNDONE(Severity.WARNING),
    WEIGHT_FLAPPING(Severity.WARNING),
    NESTED_RINGS(Severity.WARNING),
    SHOVEL_STOPPED(Severity.CRITICAL),
    SHOVEL_WAITING(Severity.WARNING),
    DEFINITION_DIFFERS(Severity.INFO, Severity.WARNING);

    /** The most serious first. */
    public enum Severity {
        /** Messages do not flow, or the broker cannot tell whether they do. */
        CRITICAL,
        /** Some messages are late, or messages will stop or be at risk unless an operator acts. */
        WARNING,
        /** Messages wait for a reason that an operator or the application has chosen, or that passes by itself. */
        INFO;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Severity usual;
    private final Severity acute;

    ProblemKind(Severity severity) {
        this(severity, severity);
    }

    ProblemKind(Severity usual, Severity acute) {
        this.usual = usual;
        this.acute = acute;
    }

    /** The problem of the same name. Every verdict but {@link Verdict.Kind#KEEPS_UP} has one. */
    static ProblemKind of(Verdict.Kind verdict) {
        return valueOf(verdict.name());
    }

    /** The least severity of the kind with this text. A kind from a later release may have any. */
    public static Severity leastSeverityOf(String text) {
        return Stream.of(values())
                .filter(kind -> kind.text().equals(text))
                .map(kind -> kind.usual)
                .findAny()
                .orElse(Severity.INFO);
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public Severity severity(boolean isAcute) {
        return isAcute ? acute : usual;
    }

    /** All severities that it can have. */
    public Set<Severity> severities() {
        return EnumSet.range(acute, usual);
    }
}
