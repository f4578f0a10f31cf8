package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.ActiveWorker;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather.Part;
import io.jumpmq.management.api.connections.ConnectionResources;
import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.ring.RingState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link RingWorkers} of one ring, for one request. Each node and router adds a {@link WorkersPart} to its report of the
 * ring's traffic, so that a silent node causes no further wait.
 */
final class WorkerSurvey {
    /** The query parameter that asks for the part, and the field that has it. */
    private static final String PART = "workers";

    /** The traffic must still be reported in time if an event loop is stuck. */
    private static final long LOOP_TIMEOUT_SECONDS = 2;

    private final Call call;
    private final int bucketCount;

    /** Of the queues that have a single active consumer. A queue behind exchanges has the weight of those that lead to it. */
    private final Map<QueueRecord, Integer> weights = new LinkedHashMap<>();

    /** The names of those queues that this ring or another already spreads. */
    private final Set<String> spread;

    WorkerSurvey(Call call, RingState<RingMember> ring, RingQueues queues) {
        this.call = call;
        this.bucketCount = ring.bucketCount();
        ring.weights()
                .forEach((member, weight) -> queuesOf(member, queues)
                        .filter(QueueRecord::hasSingleActiveConsumer)
                        .forEach(queue -> weights.merge(queue, weight, Integer::sum)));
        this.spread = weights.keySet().stream()
                .filter(queues::isSpread)
                .map(QueueRecord::name)
                .collect(Collectors.toSet());
    }

    private static Stream<QueueRecord> queuesOf(RingMember member, RingQueues queues) {
        return member.destination() instanceof ExchangeRecord exchange
                ? queues.behind(exchange).stream()
                : Stream.of((QueueRecord) member.destination());
    }

    /** The request for the ring's traffic. It also asks for the workers, if the ring can have any. */
    Call question() {
        Call plain = call.withoutQuery().withoutBody();
        return weights.isEmpty() ? plain : plain.asking(Map.of(PART, "true"));
    }

    /** Adds this node's part to its report, if the {@link #question} asks for it. */
    static Map<String, @Nullable Object> addedTo(
            Map<String, Object> report, Node node, Statistics statistics, Call call) {
        Map<String, @Nullable Object> all = new LinkedHashMap<>(report);
        if (call.asks(PART)) {
            new WorkerSurvey(call, RingResources.router(call).state(), new RingQueues(node))
                    .part(node, statistics)
                    .ifPresent(part -> all.put(PART, JsonRecords.write(part)));
        }
        return all;
    }

    private Optional<WorkersPart> part(Node node, Statistics statistics) {
        return statistics
                .connectionsWithin(LOOP_TIMEOUT_SECONDS)
                .map(connections -> WorkersPart.of(
                        List.copyOf(weights.keySet()),
                        activeWorkers(node),
                        connections.stream()
                                .filter(connection -> ConnectionResources.maySee(call, connection))
                                .toList()));
    }

    private Map<String, ActiveWorker> activeWorkers(Node node) {
        Map<String, ActiveWorker> workers = new HashMap<>();
        for (QueueRecord queue : weights.keySet()) {
            QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
            if (leader != null) {
                workers.put(queue.name(), leader.activeWorker());
            }
        }
        return workers;
    }

    /** The workers in the answers to the {@link #question}; empty if no queue of the ring has a single active consumer. */
    Optional<RingWorkers> in(List<Part> reports, ExchangeRecord ring) {
        if (weights.isEmpty()) {
            return Optional.empty();
        }
        List<WorkersPart> parts = new ArrayList<>();
        List<String> unreported = new ArrayList<>();
        for (Part report : reports) {
            Object part = Listing.map(report.document()).get(PART);
            if (part == null) {
                unreported.add(report.from().member().name());
            } else {
                parts.add(Json.recordOf(part, WorkersPart.class));
            }
        }
        Map<String, Integer> byName = new LinkedHashMap<>();
        weights.forEach((queue, weight) -> byName.put(queue.name(), weight));
        WorkerShares shares = new WorkerShares(byName, bucketCount, parts);
        // The missing workers could have higher priorities.
        RingWorkers.Note note = unreported.isEmpty()
                ? shares.withMostQueues(spread)
                        .flatMap(busiest -> SpreadAdvice.of(call, ring, busiest, weights.size()))
                        .or(() -> HandOverNote.of(shares.delayedHandOvers()))
                        .orElse(null)
                : null;
        return Optional.of(new RingWorkers(
                weights.size(), spread.size(), shares.listed(), shares.omitted(), !call.isMonitor(), unreported, note));
    }
}
