package io.jumpmq.management.api.queues;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.EffectiveSetting;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.status.KeyChangeDocument;
import io.jumpmq.management.api.status.ProblemScan;
import io.jumpmq.management.api.status.ReportedWait;
import io.jumpmq.management.api.status.VerdictDocument;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.management.node.StuckQueue;
import io.jumpmq.management.stats.SampleRanges;
import io.jumpmq.management.stats.Statistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Builds the documents of queues from what this node knows, with only the groups of fields that one request needs. */
final class QueueFields {
    static final String PAUSED = "paused";
    static final String DOWN = "down";

    /** @param stat null if the queue is down, or was not asked */
    private record Queue(QueueRecord record, @Nullable QueueStat stat, QueueFigures figures, ReplicaHealth health) {}

    private interface Builder {
        void add(QueueFields request, Map<String, @Nullable Object> document, Queue queue);
    }

    /**
     * Fields that are computed together.
     *
     * @param asksQueue whether they need an answer of the queue, which also shows that it has recovered its messages
     * @param fields all that the builder may add
     */
    private record Group(boolean asksQueue, Builder builder, Set<String> fields) {
        static Group ofCatalog(Builder builder, String fields) {
            return new Group(false, builder, Set.of(fields.split(" ", -1)));
        }

        static Group ofQueue(Builder builder, String fields) {
            return new Group(true, builder, Set.of(fields.split(" ", -1)));
        }
    }

    /** The groups that follow the fields of {@link Documents#queue}, which every document has. */
    private static final List<Group> GROUPS = List.of(
            Group.ofCatalog(QueueFields::addType, "exclusive type queue_type elastic has_tenants effective_settings"),
            Group.ofQueue(QueueFields::addReplicas, "node leader members online in_sync replication move"),
            Group.ofQueue(
                    QueueFields::addState,
                    "back_off_milliseconds postponed_keys state paused_milliseconds resumes_in_milliseconds"),
            Group.ofQueue(
                    QueueFields::addDiagnosis,
                    "verdict oldest_message_milliseconds key_change problem problem_severity"),
            Group.ofQueue(QueueFields::addStuckKeys, "stuck_keys stuck_milliseconds"),
            Group.ofQueue(
                    QueueFields::addActivity, "waits_for_rings damaged_messages idle_since head_message_timestamp"),
            Group.ofQueue(
                    QueueFields::addConsumers,
                    "consumers consumer_utilisation consumer_capacity exclusive_consumer_tag single_active_consumer_tag"),
            Group.ofCatalog(
                    QueueFields::addPolicies,
                    "policy operator_policy effective_policy_definition ignored_settings policy_conflicts warning"
                            + " delivery_limit"),
            Group.ofQueue(
                    QueueFields::addSizes,
                    "memory message_bytes messages_dlx message_bytes_dlx message_bytes_ready"
                            + " message_bytes_unacknowledged message_bytes_ram message_bytes_persistent"
                            + " message_bytes_paged_out messages_ram messages_ready_ram messages_unacknowledged_ram"
                            + " messages_paged_out messages_persistent deduplication"),
            Group.ofQueue(
                    QueueFields::addDepths,
                    "messages messages_details messages_ready messages_ready_details messages_unacknowledged"
                            + " messages_unacknowledged_details"),
            Group.ofQueue(QueueFields::addTraffic, "message_stats"));

    private final Node node;
    private final Statistics statistics;
    private final OperatorChannel channel;
    private final SampleRanges ranges;
    private final ProblemScan problems;
    private final List<Group> groups;

    QueueFields(Node node, Statistics statistics, OperatorChannel channel, SampleRanges ranges, Columns needed) {
        this.node = node;
        this.statistics = statistics;
        this.channel = channel;
        this.ranges = ranges;
        this.problems = new ProblemScan(node);
        this.groups =
                GROUPS.stream().filter(group -> needed.hasAny(group.fields)).toList();
    }

    /** Asks these queues at once, and returns the function that builds the document of each. */
    Function<QueueRecord, Map<String, @Nullable Object>> ask(List<QueueRecord> queues) {
        ReplicaHealth health = new ReplicaHealth(node);
        Map<Long, QueueStat> stats = groups.stream().anyMatch(Group::asksQueue)
                ? Call.await(channel.stat(
                        queues.stream().filter(queue -> !health.isDown(queue)).toList()))
                : Map.of();
        return queue ->
                document(new Queue(queue, stats.get(queue.id()), queue.port().figures(), health));
    }

    private Map<String, @Nullable Object> document(Queue queue) {
        Map<String, @Nullable Object> map = Documents.queue(queue.record);
        for (Group group : groups) {
            int before = map.size();
            group.builder.add(this, map, queue);
            assert map.keySet().stream().skip(before).allMatch(group.fields::contains)
                    : "a request for columns would miss a field that " + group.fields + " lacks: " + map.keySet();
        }
        return map;
    }

    private @Nullable QueueLeader leader(Queue queue) {
        return node.broker().queues().localQueue(queue.record.site().id());
    }

    private void addType(Map<String, @Nullable Object> map, Queue one) {
        QueueRecord queue = one.record;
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
    }

    private void addReplicas(Map<String, @Nullable Object> map, Queue queue) {
        new ReplicaDocuments(queue.health, node.broker().queues().placement().replication(), queue.record).addTo(map);
    }

    private void addState(Map<String, @Nullable Object> map, Queue queue) {
        QueueLeader leader = leader(queue);
        PausePeriod pause = leader == null ? null : leader.pausePeriod();
        if (leader != null) {
            leader.backOffMillis(node.clock().nowMillis())
                    .ifPresent(millis -> map.put("back_off_milliseconds", millis));
            int postponed = leader.keys().figures().postponedKeys();
            if (postponed > 0) {
                map.put("postponed_keys", postponed);
            }
        }
        if (queue.stat == null || pause == null) {
            map.put("state", queue.stat == null ? DOWN : queue.figures.stopped() ? "stopped" : "running");
            return;
        }
        long now = node.clock().nowMillis();
        map.put("state", PAUSED);
        map.put("paused_milliseconds", Math.max(0, now - pause.sinceMillis()));
        map.put("resumes_in_milliseconds", pause.hasEnd() ? Math.max(0, pause.untilMillis() - now) : null);
    }

    /** Omits the fields that have no value, because RabbitMQ's Python {@code rabbitmqadmin} cannot print a null. */
    private void addDiagnosis(Map<String, @Nullable Object> map, Queue queue) {
        if (queue.stat == null) {
            return;
        }
        boolean isUnserved = problems.isUnserved(queue.record);
        ElasticFigures elastic = queue.record.port().elasticFigures();
        if (elastic != null) {
            map.put("verdict", VerdictDocument.kind(elastic.verdict(), node, queue.record));
            if (queue.figures.ready() + queue.figures.unacknowledged() > 0) {
                map.put("oldest_message_milliseconds", elastic.oldestMillis());
            }
            KeyChangeDocument.addTo(map, elastic);
        } else if (isUnserved) {
            map.put("verdict", Verdict.Kind.NO_CONSUMERS.text());
        }
        problems.addWorst(map, queue.record, isUnserved);
    }

    private void addStuckKeys(Map<String, @Nullable Object> map, Queue queue) {
        StuckQueue.of(node, queue.record).filter(StuckQueue::hasStuckKeys).ifPresent(stuck -> {
            map.put("stuck_keys", stuck.figures().stuckKeys());
            map.put("stuck_milliseconds", stuck.oldestMillis());
        });
    }

    private void addActivity(Map<String, @Nullable Object> map, Queue queue) {
        ReportedWait.addRings(map, node.broker(), queue.record);
        map.put(
                "damaged_messages",
                node.broker().store().damaged(queue.record.site().id()));
        Long idleSince = statistics.idleSince(queue.record);
        if (idleSince != null) {
            map.put("idle_since", Documents.time(idleSince));
        }
        map.put("head_message_timestamp", queue.stat == null ? null : queue.stat.headTimestamp());
    }

    private void addConsumers(Map<String, @Nullable Object> map, Queue queue) {
        map.put("consumers", queue.figures.consumers());
        QueueLeader leader = leader(queue);
        double capacity =
                leader == null ? 0 : leader.consumerCapacity(node.clock().nowMillis());
        map.put("consumer_utilisation", capacity);
        map.put("consumer_capacity", capacity);
        boolean isSingleActive = queue.record.hasSingleActiveConsumer();
        map.put("exclusive_consumer_tag", isSingleActive ? null : queue.figures.activeTag());
        map.put("single_active_consumer_tag", isSingleActive ? queue.figures.activeTag() : null);
    }

    private void addPolicies(Map<String, @Nullable Object> map, Queue queue) {
        Documents.policies(map, queue.record);
        if (queue.record.settings().quorum()) {
            addDeliveryLimit(map, queue.record);
        }
    }

    private void addSizes(Map<String, @Nullable Object> map, Queue one) {
        QueueRecord queue = one.record;
        QueueFigures figures = one.figures;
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
    }

    private void addDepths(Map<String, @Nullable Object> map, Queue queue) {
        statistics.describeDepths(map, queue.record, queue.figures, ranges);
    }

    private void addTraffic(Map<String, @Nullable Object> map, Queue queue) {
        map.put("message_stats", statistics.describeMessages(queue.record, queue.figures, ranges));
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
