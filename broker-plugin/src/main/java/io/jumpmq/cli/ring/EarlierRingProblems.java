package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.management.api.rings.document.StatusDocument;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Selects a ring's rows from the list of problems, for a broker up to release 1.0.0, whose ring document lacks them. */
final class EarlierRingProblems {
    private EarlierRingProblems() {}

    /**
     * Selects a ring's rows. A failure to fetch the list is a gap, so that it changes no command's exit code.
     *
     * @param ring the broker's document of the ring
     * @param fetch asks the broker for its list
     */
    static RingProblems of(String vhost, String exchange, StatusDocument ring, Supplier<JsonNode> fetch) {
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
    private static Set<String> queues(StatusDocument ring) {
        Set<String> queues = new HashSet<>(ring.indirectQueues().orElse(List.of()));
        ring.destinations().stream()
                .map(StatusDocument.Destination::name)
                .filter(name -> !name.isExchange())
                .forEach(queue -> queues.add(queue.destination()));
        ring.order().retirements().forEach(one -> queues.add(one.queue()));
        ring.order().waits().forEach(wait -> queues.add(wait.waitsFor()));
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
        if (list.path("omitted").asLong() > 0 && RingProblems.isCritical(rows.path(rows.size() - 1))) {
            gaps.add("the cluster has more critical problems than 'jumpmq problems' lists");
        }
        if (!list.path("unanswered_nodes").isEmpty()) {
            gaps.add("these nodes have not reported their problems: "
                    + String.join(", ", texts(list.path("unanswered_nodes"))));
        }
        return gaps;
    }

    private static Optional<String> gapOfRing(StatusDocument ring) {
        if (!ring.uncountedNodes().isEmpty()) {
            return Optional.of("messages may be lost unseen behind the ring's exchanges, because these nodes or routers"
                    + " are silent, or run release 0.6.0 or earlier: "
                    + String.join(", ", ring.uncountedNodes()));
        }
        return ring.indirectQueues().isEmpty()
                        && ring.destinations().stream()
                                .anyMatch(one -> one.name().isExchange())
                ? Optional.of("the broker runs release 0.6.0 or earlier, which does not report what happens behind the"
                        + " ring's exchanges")
                : Optional.empty();
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }
}
