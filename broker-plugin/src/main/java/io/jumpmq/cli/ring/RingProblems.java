package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rows of the broker's list of problems that concern a ring's queues, whatever their kind. The ring's page selects
 * the same rows in {@code ring-problems.js}.
 *
 * @param rows the most serious first
 * @param gaps the reasons why a critical row or a lost message may have gone unseen
 */
record RingProblems(List<JsonNode> rows, List<String> gaps) {
    static final RingProblems NONE = new RingProblems(List.of(), List.of());

    private static final int MAX_PRINTED = 10;

    /**
     * Selects a ring's rows. A failure to fetch the list is a gap, so that it changes no command's exit code.
     *
     * @param ring the broker's document of the ring
     * @param fetch asks the broker for its list
     */
    static RingProblems of(String vhost, String exchange, JsonNode ring, Supplier<JsonNode> fetch) {
        JsonNode list;
        try {
            list = fetch.get();
        } catch (ManagementException e) {
            return new RingProblems(List.of(), List.of("the list of problems is not available: " + e.getMessage()));
        }
        Set<String> queues = queues(ring);
        List<JsonNode> rows = list.path("problems")
                .valueStream()
                .filter(row -> row.path("type").asText().equals("queue")
                        && row.path("vhost").asText().equals(vhost))
                .filter(row -> queues.contains(row.path("name").asText())
                        || exchange.equals(row.path("exchange").textValue()))
                .toList();
        return new RingProblems(
                rows,
                Stream.concat(gapsOfList(list, vhost).stream(), gapOfRing(ring).stream())
                        .toList());
    }

    /** A row of a queue that has left the ring otherwise, such as a retired one, names the ring. */
    private static Set<String> queues(JsonNode ring) {
        Set<String> queues = new HashSet<>(texts(ring.path("indirect_queues")));
        ring.path("destinations")
                .valueStream()
                .filter(destination -> !isExchange(destination))
                .forEach(queue -> queues.add(queue.path("destination").asText()));
        ring.path("retirements").forEach(one -> queues.add(one.path("queue").asText()));
        ring.path("waits").forEach(wait -> queues.add(wait.path("waits_for").asText()));
        return queues;
    }

    private static List<String> gapsOfList(JsonNode list, String vhost) {
        List<String> gaps = new ArrayList<>();
        JsonNode rows = list.path("problems");
        if (!rows.isArray()
                || (list.has("vhosts") && !texts(list.path("vhosts")).contains(vhost))) {
            gaps.add("this user does not see the problems of the virtual host");
        }
        // The list is sorted by severity, so it has all critical rows if it ends with another one.
        if (list.path("omitted").asLong() > 0 && isCritical(rows.path(rows.size() - 1))) {
            gaps.add("the cluster has more critical problems than 'jumpmq problems' lists");
        }
        if (!list.path("unanswered_nodes").isEmpty()) {
            gaps.add("these nodes have not reported their problems: "
                    + String.join(", ", texts(list.path("unanswered_nodes"))));
        }
        return gaps;
    }

    private static Optional<String> gapOfRing(JsonNode ring) {
        if (!ring.path("uncounted_nodes").isEmpty()) {
            return Optional.of("messages may be lost unseen behind the ring's exchanges, because these nodes or routers"
                    + " are silent, or run release 0.6.0 or earlier: "
                    + String.join(", ", texts(ring.path("uncounted_nodes"))));
        }
        return !ring.has("indirect_queues")
                        && ring.path("destinations").valueStream().anyMatch(RingProblems::isExchange)
                ? Optional.of("the broker runs release 0.6.0 or earlier, which does not report what happens behind the"
                        + " ring's exchanges")
                : Optional.empty();
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    private static boolean isExchange(JsonNode destination) {
        return RingFile.isExchange(RingReport.nameOf(destination));
    }

    private static boolean isCritical(JsonNode row) {
        return row.path("severity").asText().equals("critical");
    }

    /** The names of the queues that have a critical row. */
    List<String> criticalQueues() {
        return rows.stream()
                .filter(RingProblems::isCritical)
                .map(row -> row.path("name").asText())
                .distinct()
                .toList();
    }

    /** The kind of a queue's most serious row, unless that only informs. */
    Optional<String> kindOf(String queue) {
        return serious()
                .filter(row -> row.path("name").asText().equals(queue))
                .map(row -> row.path("kind").asText())
                .findFirst();
    }

    private Stream<JsonNode> serious() {
        return rows.stream().filter(row -> !row.path("severity").asText().equals("info"));
    }

    /** A line for each gap, and for each critical row or warning that the ring's own document does not report. */
    String text(JsonNode ring) {
        List<JsonNode> others = serious().filter(row -> !isReported(row, ring)).toList();
        Stream<String> more = others.size() > MAX_PRINTED
                ? Stream.of(
                        "'jumpmq problems' lists " + (others.size() - MAX_PRINTED) + " more for this ring's queues.")
                : Stream.empty();
        return Stream.of(
                        others.stream().limit(MAX_PRINTED).map(RingProblems::line),
                        more,
                        gaps.stream().map(gap -> "INCOMPLETE: " + gap + "."))
                .flatMap(lines -> lines.map(line -> RingReport.printable(line) + "\n"))
                .collect(Collectors.joining());
    }

    /** The document has warnings of some kinds, and lists the queues of others in a field that is named after the kind. */
    private static boolean isReported(JsonNode row, JsonNode ring) {
        String kind = row.path("kind").asText();
        return ring.path("warnings").findValuesAsText("kind").contains(kind)
                || ring.path(kind)
                        .findValuesAsText("queue")
                        .contains(row.path("name").asText());
    }

    private static String line(JsonNode row) {
        return row.path("severity").asText().toUpperCase(Locale.ROOT) + ": queue '"
                + row.path("name").asText() + "' (" + row.path("kind").asText() + "): "
                + row.path("cause").asText() + " " + row.path("advice").asText() + " Command: "
                + row.path("command").asText();
    }

    void addTo(ObjectNode json) {
        json.putArray("problems").addAll(rows);
        gaps.forEach(json.putArray("incomplete")::add);
    }
}
