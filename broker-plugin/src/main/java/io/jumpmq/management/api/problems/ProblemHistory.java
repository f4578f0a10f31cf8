package io.jumpmq.management.api.problems;

import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.status.Problem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the problems that have ended in the last 24 hours. An {@linkplain Incidents incident} that changes its kind counts as
 * one problem. Times are those of the system clock. Thread-safe.
 */
public final class ProblemHistory {
    /** The limit for the ended problems, and that for the current ones. */
    static final int MAX_PROBLEMS = 1_000;

    private static final int MAX_CAUSE = 500;
    private static final long KEPT_MILLIS = 24 * 3_600_000;

    /** A problem that returns within this time counts as one. */
    private static final long GAP_MILLIS = 60_000;

    /** What makes two rows the same problem. */
    private record Subject(String type, @Nullable String vhost, String name, String kind) {
        static Subject of(Map<String, @Nullable Object> row) {
            return new Subject(
                    String.valueOf(row.get("type")),
                    (String) row.get("vhost"),
                    String.valueOf(row.get("name")),
                    String.valueOf(row.get("kind")));
        }

        boolean continues(Subject earlier) {
            return name.equals(earlier.name)
                    && type.equals(earlier.type)
                    && Objects.equals(vhost, earlier.vhost)
                    && Incidents.continues(earlier.kind, kind);
        }
    }

    /** @param severity the worst that it had, with the kind and the cause at that time */
    private record Period(Subject subject, String severity, String cause, long startedAt, long endedAt) {
        static Period of(Map<String, @Nullable Object> row, long startedAt, long endedAt) {
            String cause = String.valueOf(row.get("cause"));
            return new Period(
                    Subject.of(row),
                    String.valueOf(row.get("severity")),
                    cause.length() > MAX_CAUSE ? cause.substring(0, MAX_CAUSE) + "…" : cause,
                    startedAt,
                    endedAt);
        }

        int rank() {
            return Problem.rank(severity);
        }

        boolean touches(Period other) {
            return subject.equals(other.subject)
                    && startedAt <= other.endedAt + GAP_MILLIS
                    && other.startedAt <= endedAt + GAP_MILLIS;
        }

        /** Whether it has ended so recently that a present problem continues it. */
        boolean isContinuedBy(Subject present, long nowMillis) {
            return endedAt >= nowMillis - GAP_MILLIS && present.continues(subject);
        }

        /** Of two kinds with the same severity, the later one remains, because it rests on more evidence. */
        Period join(Period later) {
            boolean isReplaced = later.rank() < rank() || (later.rank() == rank() && !later.subject.equals(subject));
            Period worse = isReplaced ? later : this;
            return new Period(
                    worse.subject,
                    worse.severity,
                    worse.cause,
                    Math.min(startedAt, later.startedAt),
                    Math.max(endedAt, later.endedAt));
        }

        Map<String, @Nullable Object> row() {
            Map<String, @Nullable Object> row = new LinkedHashMap<>();
            row.put("type", subject.type);
            row.put("vhost", subject.vhost);
            row.put("name", subject.name);
            row.put("severity", severity);
            row.put("kind", subject.kind);
            row.put("cause", cause);
            row.put("started_at", startedAt);
            row.put("ended_at", endedAt);
            return row;
        }
    }

    /** By the subject of the present row, whose kind may differ from the period's. */
    private final Map<Subject, Period> current = new HashMap<>();

    private final List<Period> ended = new ArrayList<>();

    /** Whether these rows are the problems of the last {@link #record}. */
    synchronized boolean knows(List<Map<String, @Nullable Object>> rows) {
        return subjects(rows).equals(current.keySet());
    }

    private static Set<Subject> subjects(List<Map<String, @Nullable Object>> rows) {
        return rows.stream().map(Subject::of).collect(Collectors.toSet());
    }

    /** Records the problems that exist now. */
    synchronized void record(ProblemList list, long nowMillis) {
        List<Map<String, @Nullable Object>> rows = list.rows();
        Set<Subject> present = subjects(rows);
        List<Subject> gone = current.keySet().stream()
                .filter(subject -> !present.contains(subject))
                .filter(subject -> list.hasAll(subject.type, subject.kind) || isReplaced(subject, present))
                .toList();
        for (Subject subject : gone) {
            Period period = Objects.requireNonNull(current.remove(subject));
            ended.add(new Period(period.subject, period.severity, period.cause, period.startedAt, nowMillis));
        }
        rows.forEach(row -> note(Period.of(row, nowMillis - Listing.number(row, "age_milliseconds"), nowMillis)));
        ended.removeIf(period -> period.endedAt < nowMillis - KEPT_MILLIS);
        keepWorst(ended, MAX_PROBLEMS);
    }

    /** Whether a new row continues this problem. An incomplete list shows that too. */
    private boolean isReplaced(Subject known, Set<Subject> present) {
        return present.stream().anyMatch(subject -> subject.continues(known) && !current.containsKey(subject));
    }

    private void note(Period now) {
        Period known = current.get(now.subject);
        if (known != null) {
            current.put(now.subject, known.join(now));
        } else if (current.size() < MAX_PROBLEMS) {
            current.put(
                    now.subject,
                    absorb(ended, now, one -> now.touches(one) || one.isContinuedBy(now.subject, now.endedAt)));
        }
    }

    /** Removes the periods that belong to this one from a list, and returns their union. */
    private static Period absorb(List<Period> periods, Period period, Predicate<Period> belongs) {
        List<Period> parts = periods.stream().filter(belongs).toList();
        periods.removeAll(parts);
        return parts.stream().reduce(period, (whole, earlier) -> earlier.join(whole));
    }

    /** Drops the least serious periods, and of those the oldest, so that much information cannot displace an incident. */
    private static void keepWorst(List<Period> periods, int count) {
        if (periods.size() > count) {
            periods.sort(Comparator.comparingInt(Period::rank).thenComparingLong(period -> -period.endedAt));
            periods.subList(count, periods.size()).clear();
        }
    }

    /** The rows of the ended problems that a user may see. */
    synchronized List<Map<String, @Nullable Object>> ended(Predicate<Map<String, @Nullable Object>> isVisible) {
        return ended.stream().map(Period::row).filter(isVisible).toList();
    }

    /**
     * Merges what several nodes remember into at most {@code count} rows, the latest first. It leaves out a problem that a
     * node takes for ended although one of the present rows continues it.
     */
    static List<Map<String, @Nullable Object>> merge(
            List<Map<String, @Nullable Object>> remembered,
            List<Map<String, @Nullable Object>> present,
            long nowMillis,
            int count) {
        Set<Subject> continuing = subjects(present);
        Map<Subject, List<Period>> bySubject = new HashMap<>();
        for (Map<String, @Nullable Object> row : remembered) {
            Period period = Period.of(row, Listing.number(row, "started_at"), Listing.number(row, "ended_at"));
            List<Period> others = bySubject.computeIfAbsent(period.subject, subject -> new ArrayList<>());
            others.add(absorb(others, period, period::touches));
        }
        List<Period> all = bySubject.values().stream()
                .flatMap(List::stream)
                .filter(period -> continuing.stream().noneMatch(subject -> period.isContinuedBy(subject, nowMillis)))
                .collect(Collectors.toCollection(ArrayList::new));
        keepWorst(all, count);
        return all.stream()
                .sorted(Comparator.comparingLong((Period period) -> -period.endedAt)
                        .thenComparing(period -> period.subject.name))
                .map(Period::row)
                .toList();
    }
}
