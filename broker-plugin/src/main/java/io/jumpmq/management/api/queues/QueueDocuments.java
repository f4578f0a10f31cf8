package io.jumpmq.management.api.queues;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.EffectiveSetting;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.connections.ConnectionResources;
import io.jumpmq.management.api.status.KeyChangeDocument;
import io.jumpmq.management.api.status.ProblemScan;
import io.jumpmq.management.api.status.ReportedWait;
import io.jumpmq.management.api.status.UnservedProblem;
import io.jumpmq.management.api.status.UnservedQueues;
import io.jumpmq.management.api.status.VerdictDocument;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.management.node.RingQueue;
import io.jumpmq.management.node.StuckQueue;
import io.jumpmq.management.stats.SampleRanges;
import io.jumpmq.management.stats.Statistics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds the JSON documents of queues, with their statistics. The node that runs a queue supplies its document. */
public final class QueueDocuments {
    private static final String DOCUMENTS = "queues";
    private static final String PAUSED = "paused";

    private final Node node;
    private final ScatterGather gathering;
    private final Statistics statistics;
    private final OperatorChannel channel;
    private final Function<Call, Answer> consumers;

    public QueueDocuments(Node node, ScatterGather gathering, Statistics statistics, OperatorChannel channel) {
        this.node = node;
        this.gathering = gathering;
        this.statistics = statistics;
        this.channel = channel;
        this.consumers = gathering.list("consumers of a queue", this::consumersHere, "consumer_tag");
        gathering.part(DOCUMENTS, this::answerOtherNode);
    }

    /**
     * The queues' documents, in the given order. A queue whose node does not respond is shown as down, with only the
     * catalog's fields.
     */
    public List<Map<String, @Nullable Object>> of(Call call, List<QueueRecord> queues) {
        Map<NodeId, Call> questions = new HashMap<>();
        queues.stream()
                .filter(queue -> !node.broker().queues().runs(queue))
                .collect(Collectors.groupingBy(
                        queue -> queue.leaderNode().node(),
                        Collectors.mapping(QueueDocuments::name, Collectors.toList())))
                .forEach((home, names) -> questions.put(home, call.with(Json.write(Map.of(DOCUMENTS, names)))));
        Map<List<?>, Map<String, @Nullable Object>> told = new HashMap<>();
        gathering
                .ask(DOCUMENTS, questions)
                .values()
                .forEach(answer -> Listing.maps(answer)
                        .forEach(document -> told.put(
                                List.of(String.valueOf(document.get("vhost")), String.valueOf(document.get("name"))),
                                document)));
        List<QueueRecord> left =
                queues.stream().filter(queue -> !told.containsKey(name(queue))).toList();
        List<Map<String, @Nullable Object>> own = here(call, left);
        for (int i = 0; i < left.size(); i++) {
            told.put(name(left.get(i)), own.get(i));
        }
        return queues.stream()
                .map(queue -> completed(queue, told.getOrDefault(name(queue), Map.of())))
                .toList();
    }

    /**
     * As {@link #of}, and with the problems of rings' queues. Those need the reports of all nodes, which the returned function
     * gathers at most once.
     */
    Function<List<QueueRecord>, List<Map<String, @Nullable Object>>> withRingProblems(Call call) {
        AtomicReference<@Nullable UnservedQueues> gathered = new AtomicReference<>();
        Supplier<UnservedQueues> once = () -> {
            UnservedQueues known = gathered.get();
            if (known == null) {
                known = UnservedQueues.gather(gathering, call);
                gathered.set(known);
            }
            return known;
        };
        return queues -> {
            List<Map<String, @Nullable Object>> documents = of(call, queues);
            UnservedProblem.addTo(documents, once);
            return documents;
        };
    }

    /** Whether an operator has paused a queue. It asks the queue's node. */
    boolean isPaused(Call call, QueueRecord queue) {
        return PAUSED.equals(of(call.withoutQuery(), List.of(queue)).get(0).get("state"));
    }

    /**
     * Completes a queue's document if it came from another node. It adds {@code lag}, which describes this node's
     * publishes that are still waiting for the queue's leader.
     */
    private Map<String, @Nullable Object> completed(QueueRecord queue, Map<String, @Nullable Object> document) {
        if (node.broker().queues().runs(queue)) {
            return document;
        }
        Map<String, @Nullable Object> map = new LinkedHashMap<>(document);
        map.put("lag", ClusterDocuments.lag(queue.port().lag()));
        return map;
    }

    private static List<String> name(QueueRecord queue) {
        return List.of(queue.vhost(), queue.name());
    }

    private Answer answerOtherNode(Call call) {
        List<QueueRecord> queues = asked(call);
        call.memory().add(Listing.BYTES_PER_QUEUE / 2 * queues.size()); // This node builds no tree from the text.
        return Answer.of(here(call, queues));
    }

    /** The queues that another node's request names, without those that this node does not run. */
    private List<QueueRecord> asked(Call call) {
        List<QueueRecord> queues = new ArrayList<>();
        for (JsonNode name : call.json().node().path(DOCUMENTS)) {
            VirtualHost vhost = node.broker().catalog().vhost(name.path(0).asText());
            QueueRecord queue = vhost == null ? null : vhost.queue(name.path(1).asText());
            if (queue != null && node.broker().queues().runs(queue)) {
                queues.add(queue);
            }
        }
        return queues;
    }

    private List<Map<String, @Nullable Object>> here(Call call, List<QueueRecord> queues) {
        SampleRanges ranges = SampleRanges.of(call);
        ReplicaHealth health = new ReplicaHealth(node);
        Map<Long, QueueStat> stats = Call.await(channel.stat(
                queues.stream().filter(queue -> !health.isDown(queue)).toList()));
        boolean lacksConsumers = stats.values().stream().anyMatch(stat -> stat.ready() > 0 && stat.consumers() == 0);
        Set<QueueRecord> unserved =
                lacksConsumers ? RingQueue.matching(node, call.visibleVhosts(), RingQueue::isUnserved) : Set.of();
        ProblemScan problems = new ProblemScan(node);
        return queues.stream()
                .map(queue ->
                        document(queue, stats.get(queue.id()), ranges, health, problems, unserved.contains(queue)))
                .toList();
    }

    /** The consumers of the request's queue, from all nodes. */
    @Nullable Object consumers(Call call) {
        return consumers.apply(call.withoutQuery()).document();
    }

    private Answer consumersHere(Call call) {
        QueueRecord queue = call.visibleVhost().queue(call.at("name"));
        return Answer.of(
                queue == null ? List.of() : ConnectionResources.consumersOf(node, queue, statistics.connections()));
    }

    private Map<String, @Nullable Object> document(
            QueueRecord queue,
            @Nullable QueueStat stat,
            SampleRanges ranges,
            ReplicaHealth health,
            ProblemScan problems,
            boolean isUnserved) {
        QueueFigures figures = queue.port().figures();
        Map<String, @Nullable Object> map = Documents.queue(queue);
        map.put("exclusive", queue.isExclusive());
        map.put("type", queue.settings().quorum() ? "quorum" : "classic");
        map.put(
                "queue_type",
                QueueArguments.hasElasticType(queue.arguments()) ? QueueArguments.ELASTIC_TYPE : map.get("type"));
        if (queue.isElastic()) {
            map.put("elastic", true);
            if (queue.hasTenants()) {
                map.put("has_tenants", true);
            }
            map.put(
                    "effective_settings",
                    EffectiveSetting.of(queue, node.broker().queues().defaultDeliveryLimit()).stream()
                            .map(Documents::effective)
                            .toList());
        }
        new ReplicaDocuments(health, node.broker().queues().placement().replication(), queue).addTo(map);
        addState(map, queue, stat, figures);
        addVerdict(map, queue, stat == null ? null : queue.port().elasticFigures(), figures, isUnserved);
        if (stat != null) {
            problems.addWorst(map, queue, isUnserved);
        }
        StuckQueue.of(node, queue).filter(StuckQueue::hasStuckKeys).ifPresent(stuck -> {
            map.put("stuck_keys", stuck.figures().stuckKeys());
            map.put("stuck_milliseconds", stuck.oldestMillis());
        });
        ReportedWait.addRings(map, node.broker(), queue);
        map.put("damaged_messages", node.broker().store().damaged(queue.site().id()));
        Long idleSince = statistics.idleSince(queue);
        if (idleSince != null) {
            map.put("idle_since", Documents.time(idleSince));
        }
        map.put("head_message_timestamp", stat == null ? null : stat.headTimestamp());
        map.put("consumers", figures.consumers());
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        double capacity =
                leader == null ? 0 : leader.consumerCapacity(node.clock().nowMillis());
        map.put("consumer_utilisation", capacity);
        map.put("consumer_capacity", capacity);
        map.put("exclusive_consumer_tag", queue.hasSingleActiveConsumer() ? null : figures.activeTag());
        map.put("single_active_consumer_tag", queue.hasSingleActiveConsumer() ? figures.activeTag() : null);
        Documents.policies(map, queue);
        if (queue.settings().quorum()) {
            addDeliveryLimit(map, queue);
        }
        map.put("memory", figures.heldBytes() + (long) held(figures) * Message.OVERHEAD_BYTES);
        map.put("message_bytes", figures.readyBytes() + figures.unacknowledgedBytes() + figures.deadBytes());
        if (queue.settings().quorum() || figures.dead() > 0) {
            map.put("messages_dlx", figures.dead());
            map.put("message_bytes_dlx", figures.deadBytes());
        }
        map.put("message_bytes_ready", figures.readyBytes());
        map.put("message_bytes_unacknowledged", figures.unacknowledgedBytes());
        map.put("message_bytes_ram", figures.heldBytes());
        map.put("message_bytes_persistent", figures.persistentBytes());
        map.put(
                "message_bytes_paged_out",
                Math.max(0, figures.readyBytes() + figures.unacknowledgedBytes() - figures.heldBytes()));
        map.put("messages_ram", held(figures));
        map.put("messages_ready_ram", Math.max(0, held(figures) - figures.unacknowledged()));
        map.put("messages_unacknowledged_ram", figures.unacknowledged());
        map.put("messages_paged_out", figures.pagedOut());
        map.put("messages_persistent", figures.persistent());
        if (queue.settings().deduplication().isEnabled()) {
            map.put("deduplication", deduplication(queue, figures.counters()));
        }
        statistics.describe(map, queue, figures, ranges);
        return map;
    }

    private void addState(
            Map<String, @Nullable Object> map, QueueRecord queue, @Nullable QueueStat stat, QueueFigures figures) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        PausePeriod pause = leader == null ? null : leader.pausePeriod();
        if (leader != null) {
            leader.backOffMillis(node.clock().nowMillis())
                    .ifPresent(millis -> map.put("back_off_milliseconds", millis));
            int postponed = leader.keys().figures().postponedKeys();
            if (postponed > 0) {
                map.put("postponed_keys", postponed);
            }
        }
        if (stat == null || pause == null) {
            map.put("state", stat == null ? "down" : figures.stopped() ? "stopped" : "running");
            return;
        }
        long now = node.clock().nowMillis();
        map.put("state", PAUSED);
        map.put("paused_milliseconds", Math.max(0, now - pause.sinceMillis()));
        map.put("resumes_in_milliseconds", pause.hasEnd() ? Math.max(0, pause.untilMillis() - now) : null);
    }

    /**
     * Omits the fields that have no value, because RabbitMQ's Python {@code rabbitmqadmin} cannot print a null.
     *
     * @param isUnserved whether it is a ring's queue that has messages and no consumer
     */
    private void addVerdict(
            Map<String, @Nullable Object> map,
            QueueRecord queue,
            @Nullable ElasticFigures elastic,
            QueueFigures figures,
            boolean isUnserved) {
        if (elastic != null) {
            map.put("verdict", VerdictDocument.kind(elastic.verdict(), node, queue));
            if (figures.ready() + figures.unacknowledged() > 0) {
                map.put("oldest_message_milliseconds", elastic.oldestMillis());
            }
            KeyChangeDocument.addTo(map, elastic);
        } else if (isUnserved) {
            map.put("verdict", Verdict.Kind.NO_CONSUMERS.text());
        }
    }

    private static Map<String, Long> deduplication(QueueRecord queue, QueueCounters counters) {
        Map<String, Long> map = new LinkedHashMap<>();
        map.put("window", queue.settings().deduplication().windowMillis());
        map.put("effective_window", counters.windowMillis());
        map.put("ids", counters.ids());
        map.put("evicted_ids", counters.evictedIds());
        map.put("duplicates", counters.duplicates());
        return map;
    }

    private void addDeliveryLimit(Map<String, @Nullable Object> map, QueueRecord queue) {
        int limit =
                queue.settings().deliveryLimit().orElse(node.broker().queues().defaultDeliveryLimit());
        if (limit < Integer.MAX_VALUE) {
            map.put("delivery_limit", limit);
        } else if (!node.settings().reportsRabbitMq3()) {
            // NServiceBus fails on "unlimited" if the broker reports RabbitMQ version 3.
            map.put("delivery_limit", "unlimited");
        }
    }

    private static int held(QueueFigures figures) {
        return Math.max(0, figures.ready() + figures.unacknowledged() - figures.pagedOut());
    }
}
