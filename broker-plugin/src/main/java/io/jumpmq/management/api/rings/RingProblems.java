package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.common.ScatterGather.Part;
import io.jumpmq.management.api.rings.document.AbandonedQueue;
import io.jumpmq.management.api.rings.document.RingCondition;
import io.jumpmq.management.api.rings.document.WorstProblem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.api.status.UnservedProblem;
import io.jumpmq.management.api.status.UnservedQueues;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The problems and backlogs of rings in the whole cluster, as the user of one request sees them. It merges every node's {@link
 * RingProblemsPart}, and asks each node once, however many rings the request covers. Not thread-safe.
 *
 * <p>A node that does not answer makes only those rings {@linkplain RingCondition#incomplete incomplete} of which it leads a
 * queue, or whose lost messages it would have to count.
 */
final class RingProblems {
    private final ReplicaHealth health;
    private final RingQueues queues;
    private final RingRows rows = new RingRows();
    private final UnservedQueues unserved;

    // By the names of the virtual host and the ring.
    private final Map<List<String>, Long> messages = new HashMap<>();
    private final Set<List<String>> withDeadEnds = new HashSet<>();

    private final Set<NodeId> silent = new HashSet<>();

    /** The nodes and routers that have reported no backlogs and dead ends, with their names. */
    private final Map<NodeId, String> uncounted = new HashMap<>();

    /**
     * Asks the nodes about the rings that the request's path covers.
     *
     * @param gathering must include the routers, or the messages that they drop go unseen
     */
    RingProblems(Node node, ScatterGather gathering, Call call, RingQueues queues, List<ExchangeRecord> rings) {
        this.health = new ReplicaHealth(node);
        this.queues = queues;
        Function<String, List<Part>> parts = gathering.promptly(
                call.withoutQuery().withoutBody().asking(Map.of(RingProblemsPart.RINGS, "true")),
                List.of(RingProblemsPart.NAME, UnservedQueues.PART));
        parts.apply(RingProblemsPart.NAME).forEach(this::add);
        Set<NodeId> nodes = node.cluster().members().stream()
                .map(member -> member.member().id())
                .collect(Collectors.toSet());
        List<Part> ofNodes = parts.apply(UnservedQueues.PART).stream()
                .filter(part -> nodes.contains(sender(part)))
                .toList();
        ofNodes.stream().filter(part -> part.document() == null).forEach(part -> silent.add(sender(part)));
        unserved = new UnservedQueues(ofNodes);
        unserved.all().forEach(queue -> rows.add(UnservedProblem.of(queue)));
        for (ExchangeRecord ring : rings) {
            Stream.ofNullable(node.broker().catalog().vhost(ring.vhost()))
                    .flatMap(vhost -> UndoneWeight.problems(vhost, ring, System.currentTimeMillis()).stream())
                    .forEach(rows::add);
        }
    }

    private void add(Part part) {
        Map<String, @Nullable Object> document = Listing.map(part.document());
        Listing.maps(document.get(RingProblemsPart.ROWS)).forEach(rows::add);
        if (part.document() == null) {
            silent.add(sender(part));
            uncounted.put(sender(part), part.from().member().name());
        }
        for (Map<String, @Nullable Object> ring : Listing.maps(document.get(RingProblemsPart.RINGS))) {
            List<String> name = List.of(String.valueOf(ring.get("vhost")), String.valueOf(ring.get("exchange")));
            messages.merge(name, Listing.number(ring, RingProblemsPart.MESSAGES), Long::sum);
            if (Boolean.TRUE.equals(ring.get(RingProblemsPart.DEAD_END))) {
                withDeadEnds.add(name);
            }
        }
    }

    private static NodeId sender(Part part) {
        return part.from().member().id();
    }

    List<AbandonedQueue> abandoned(ExchangeRecord ring) {
        return unserved.abandoned(ring).stream()
                .map(queue -> new AbandonedQueue(
                        queue.name(),
                        queue.messages(),
                        queue.millis(),
                        queue.isExpiryDeferred(),
                        UnservedQueues.retirement(queue).toString()))
                .toList();
    }

    boolean hasSilentNode() {
        return !silent.isEmpty();
    }

    /** The rows of the ring that the request's path names, the most serious first. */
    List<Map<String, @Nullable Object>> rows(ExchangeRecord ring) {
        return rows.of(ring, queues.of(ring).keySet());
    }

    /** The condition of a ring in a list. */
    RingCondition condition(ExchangeRecord ring) {
        return condition(
                ring,
                withDeadEnds.contains(List.of(ring.vhost(), ring.name())),
                RingTopology.exchanges(ring).isEmpty()
                        ? List.of()
                        : uncounted.values().stream().sorted().toList());
    }

    /** @param notCounting the nodes and routers whose dead ends are unknown */
    RingCondition condition(ExchangeRecord ring, boolean hasDeadEnd, List<String> notCounting) {
        Map<QueueRecord, RingTopology.Role> own = queues.of(ring);
        boolean isBacklogKnown =
                own.keySet().stream().noneMatch(queue -> health.isDown(queue) || uncounted.containsKey(leader(queue)));
        Stream<QueueRecord> receiving = own.entrySet().stream()
                .filter(queue -> queue.getValue().getsMessages())
                .map(Map.Entry::getKey);
        return new RingCondition(
                isBacklogKnown ? messages.getOrDefault(List.of(ring.vhost(), ring.name()), 0L) : null,
                worst(hasDeadEnd, receiving, rows.of(ring, own.keySet()).stream()),
                gaps(own.keySet(), notCounting));
    }

    /** The most serious problem of a destination, which for an exchange includes the queues behind it. */
    @Nullable WorstProblem worstOf(ExchangeRecord ring, Destination destination, boolean isDeadEnd) {
        Set<QueueRecord> own = Set.of();
        if (destination instanceof QueueRecord queue) {
            own = Set.of(queue);
        } else if (destination instanceof ExchangeRecord exchange) {
            own = queues.behind(exchange);
        }
        return worst(isDeadEnd, own.stream(), rows.ofQueues(ring, own));
    }

    /** Messages that are lost come first, then those that are refused, and then those that wait. */
    private @Nullable WorstProblem worst(
            boolean hasDeadEnd, Stream<QueueRecord> receiving, Stream<Map<String, @Nullable Object>> found) {
        Optional<WorstProblem> first = found.min(RingRows.ORDER).map(RingProblems::summary);
        return hasDeadEnd
                        || first.filter(row -> row.kind().equals(RingDeadEnds.KIND))
                                .isPresent()
                ? critical(RingDeadEnds.KIND, null)
                : receiving
                        .filter(health::isDown)
                        .map(QueueRecord::name)
                        .min(Comparator.naturalOrder())
                        .map(queue -> critical(ProblemKind.QUEUES_DOWN.text(), queue))
                        .or(() -> first)
                        .orElse(null);
    }

    private static WorstProblem critical(String kind, @Nullable String queue) {
        return new WorstProblem(kind, Severity.CRITICAL.text(), queue);
    }

    private static WorstProblem summary(Map<String, @Nullable Object> row) {
        return new WorstProblem(
                String.valueOf(row.get("kind")),
                String.valueOf(row.get("severity")),
                "queue".equals(row.get("type")) ? String.valueOf(row.get("name")) : null);
    }

    private List<String> gaps(Collection<QueueRecord> own, List<String> notCounting) {
        List<String> gaps = new ArrayList<>();
        leadersAmong(silent, own)
                .ifPresent(names -> gaps.add("these nodes have not reported their problems: " + names));
        if (!notCounting.isEmpty()) {
            gaps.add("messages may be lost unseen behind the ring's exchanges, because these nodes or routers are"
                    + " silent: " + String.join(", ", notCounting));
        }
        return gaps;
    }

    /** The names of those nodes that lead one of these queues. */
    private Optional<String> leadersAmong(Set<NodeId> nodes, Collection<QueueRecord> own) {
        List<String> names = health.names(
                own.stream().map(RingProblems::leader).filter(nodes::contains).distinct());
        return names.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", names));
    }

    private static NodeId leader(QueueRecord queue) {
        return queue.leaderNode().node();
    }
}
