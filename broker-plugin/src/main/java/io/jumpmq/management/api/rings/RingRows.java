package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects a ring's rows from rows of the list of problems: those of its queues, those of its exchange, and those that name it in
 * their field {@code exchange}. A row about a weight belongs only to the ring that has the weight.
 */
final class RingRows {
    /** As in the list of problems, but lost messages come first. */
    static final Comparator<Map<String, @Nullable Object>> ORDER = Comparator.comparing(
                    (Map<String, @Nullable Object> row) ->
                            !ProblemKind.UNROUTABLE.text().equals(row.get("kind")))
            .thenComparing(Problem.ORDER);

    private static final String EXCHANGE = "exchange";
    private static final String QUEUE = "queue";
    private static final Set<String> ABOUT_WEIGHTS =
            Set.of(ProblemKind.WEIGHT_UNDONE.text(), ProblemKind.WEIGHT_FLAPPING.text());

    private record Subject(String vhost, String type, String name) {}

    /** Sets, because several nodes may report the same row. */
    private final Map<Subject, Set<Map<String, @Nullable Object>>> bySubject = new HashMap<>();

    /** The names of all subjects. Most queues have no row. */
    private final Set<String> names = new HashSet<>();

    void add(Map<String, @Nullable Object> row) {
        if (row.get("vhost") instanceof String vhost) {
            add(new Subject(vhost, String.valueOf(row.get("type")), String.valueOf(row.get("name"))), row);
            if (row.get(EXCHANGE) instanceof String ring) {
                add(new Subject(vhost, EXCHANGE, ring), row);
            }
        }
    }

    private void add(Subject subject, Map<String, @Nullable Object> row) {
        names.add(subject.name);
        bySubject.computeIfAbsent(subject, unused -> new LinkedHashSet<>()).add(row);
    }

    /** All rows of a ring that has these queues, the most serious first. */
    List<Map<String, @Nullable Object>> of(ExchangeRecord ring, Collection<QueueRecord> queues) {
        return Stream.concat(about(ring, EXCHANGE, ring.name()), ofQueues(ring, queues))
                .distinct()
                .sorted(ORDER)
                .toList();
    }

    /** The rows of some of a ring's queues, in no order. */
    Stream<Map<String, @Nullable Object>> ofQueues(ExchangeRecord ring, Collection<QueueRecord> queues) {
        return queues.stream()
                .filter(queue -> names.contains(queue.name()))
                .flatMap(queue -> about(ring, QUEUE, queue.name()));
    }

    private Stream<Map<String, @Nullable Object>> about(ExchangeRecord ring, String type, String name) {
        return bySubject.getOrDefault(new Subject(ring.vhost(), type, name), Set.of()).stream()
                .filter(row -> !ABOUT_WEIGHTS.contains(String.valueOf(row.get("kind")))
                        || ring.name().equals(row.get(EXCHANGE)));
    }
}
