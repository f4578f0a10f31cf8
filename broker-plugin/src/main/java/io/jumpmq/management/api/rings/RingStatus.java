package io.jumpmq.management.api.rings;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.HotKeys;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.api.queues.ReplicaDocuments;
import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.api.status.UnservedQueues;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.metrics.ChiSquared;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import io.jumpmq.security.Permission.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A ring's status in the whole cluster: the state and backlog of its destinations, and how its traffic spreads. */
final class RingStatus {
    private static final double ALPHA = 0.001;
    private static final double HOT = 0.01;
    private static final int MAX_PROBLEMS = 200;

    /** The fields that are copied from a queue's document to its entry in the ring's status. */
    private static final List<String> BACKLOG =
            List.of("messages", "messages_ready", "messages_unacknowledged", "consumers");

    private final Node node;
    private final QueueDocuments queues;
    private final RingOrderResources order;
    private final RingPauses pauses;
    private final Function<Call, List<ScatterGather.Part>> counts;
    private final ScatterGather gathering;
    private final RowsForUser rowsForUser;

    /** Creates the reporter of ring statuses. {@code router} finds the ring that a request names. */
    RingStatus(
            Node node,
            ScatterGather gathering,
            QueueDocuments queues,
            Statistics statistics,
            RingOrderResources order,
            RingPauses pauses,
            RowsForUser rowsForUser,
            Function<Call, ConsistentHashRouter> router) {
        this.node = node;
        this.queues = queues;
        this.order = order;
        this.pauses = pauses;
        this.gathering = gathering;
        this.rowsForUser = rowsForUser;
        gathering.part(UnservedQueues.PART, call -> UnservedQueues.part(node, call));
        this.counts = gathering
                .withRouters()
                .each(
                        "traffic of a ring",
                        call -> Answer.of(WorkerSurvey.addedTo(
                                StartupQueues.addedTo(
                                        RingTraffic.part(call.visibleVhost(), router.apply(call)), node, call),
                                node,
                                statistics,
                                call)));
    }

    /** The ring's status document. Its destinations are in the order of {@link RingState#weights}. */
    Map<String, @Nullable Object> document(Call call, RingState<RingMember> state) {
        RingQueues ringQueues = new RingQueues(node);
        WorkerSurvey workers = new WorkerSurvey(call, state, ringQueues);
        List<ScatterGather.Part> parts = counts.apply(workers.question());
        RingDeadEnds deadEnds = new RingDeadEnds(parts, state);
        Map<String, @Nullable Object> map =
                visible(call, withKeys(call, state, new RingTraffic(parts, state), deadEnds), "hot_keys");
        map.putAll(pauses.document(call));
        ExchangeRecord exchange = call.visibleVhost().requireExchange(call.at("exchange"));
        RingProblems problems = new RingProblems(node, gathering, call, ringQueues, List.of(exchange));
        map.put("abandoned", problems.unserved().abandoned(exchange));
        map.put("indirect_queues", ringQueues.indirectNames(exchange));
        map.putAll(problems.condition(exchange, deadEnds.hasAny(), deadEnds.uncounted())
                .fields());
        addRows(map, call, problems, exchange);
        Iterator<Map<String, @Nullable Object>> destinations =
                Listing.maps(map.get("destinations")).iterator();
        for (RingMember member : state.weights().keySet()) {
            WorstProblem worst = problems.worstOf(exchange, member.destination(), deadEnds.isDeadEnd(member));
            destinations.next().put(WorstProblem.FIELD, worst == null ? null : JsonRecords.write(worst));
        }
        map.put("pins", RingDocuments.pins(call.visibleVhost(), exchange.name()));
        workers.in(parts, exchange).ifPresent(found -> map.put(RingWorkers.FIELD, JsonRecords.write(found)));
        map.put(StartupQueues.FIELD, StartupQueues.in(parts));
        map.put(
                "warnings",
                Stream.of(
                                deadEnds.warnings(showsKeys(call)),
                                UndoneWeight.on(call.visibleVhost(), exchange).stream()
                                        .map(UndoneWeight::warning),
                                FlappingWeight.on(exchange, System.currentTimeMillis()).stream()
                                        .map(FlappingWeight::warning),
                                NestedRing.starvedBy(exchange).map(NestedRing::warning))
                        .flatMap(Function.identity())
                        .toList());
        return Documents.ignored(map, IgnoredSettings.of(exchange));
    }

    private void addRows(Map<String, @Nullable Object> map, Call call, RingProblems problems, ExchangeRecord ring) {
        List<Map<String, @Nullable Object>> all = problems.rows(ring);
        List<Map<String, @Nullable Object>> listed = all.subList(0, Math.min(all.size(), MAX_PROBLEMS));
        map.put("problems", rowsForUser.complete(call.withoutBody(), listed, problems.hasSilentNode()));
        map.put("problems_omitted", all.size() - listed.size());
    }

    /**
     * Hides hot keys from a user without read permission, since keys are part of messages. It hides their hashes too,
     * since a hash can confirm a guess.
     */
    private static Map<String, @Nullable Object> visible(
            Call call, Map<String, @Nullable Object> document, String keys) {
        if (!showsKeys(call)) {
            for (Map<String, @Nullable Object> hot : Listing.maps(document.get(keys))) {
                hot.put("key", KeyFields.HIDDEN);
                hot.replace("hash", null);
            }
        }
        return document;
    }

    private static boolean showsKeys(Call call) {
        return call.authorization(call.visibleVhost()).allows(Operation.READ, call.at("exchange"));
    }

    private Map<String, @Nullable Object> withKeys(
            Call call, RingState<RingMember> state, RingTraffic traffic, RingDeadEnds deadEnds) {
        Call plain = call.withoutQuery().withoutBody();
        List<RingMember> members = List.copyOf(state.weights().keySet());
        int[] weights =
                state.weights().values().stream().mapToInt(Integer::intValue).toArray();
        long[] sampled = sampled(state, members, traffic.keys().hashes());
        long sampledInAll = Arrays.stream(sampled).sum();
        long routedInAll = members.stream().mapToLong(traffic::routed).sum();
        List<Map<String, @Nullable Object>> destinations = destinations(plain, members);
        int downBuckets = 0;
        for (int i = 0; i < members.size(); i++) {
            Map<String, @Nullable Object> destination = destinations.get(i);
            long routed = traffic.routed(members.get(i));
            destination.put("weight", weights[i]);
            destination.put("share", RingDocuments.share(weights[i], state));
            destination.put("routed", routed);
            destination.put("routed_share", routedInAll == 0 ? null : (double) routed / routedInAll);
            destination.put("unroutable", deadEnds.unroutable(members.get(i)));
            destination.put("dead_end", deadEnds.isDeadEnd(members.get(i)));
            destination.put("sampled_keys", sampled[i]);
            destination.put("sampled_share", sampledInAll == 0 ? null : (double) sampled[i] / sampledInAll);
            downBuckets += isDown(destination) ? weights[i] : 0;
        }
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("epoch", state.epoch());
        map.put("bucket_count", state.bucketCount());
        map.put("down_share", RingDocuments.share(downBuckets, state));
        map.put("routed", routedInAll);
        map.put(
                "unroutable",
                traffic.unroutable()
                        + members.stream().mapToLong(deadEnds::unroutable).sum());
        map.put("uncounted_nodes", deadEnds.uncounted());
        map.put("sampled_keys", sampledInAll);
        test(map, sampled, weights);
        map.put(
                "load",
                load(traffic, state, members, weights)
                        .document(i -> Documents.name(members.get(i).destination())));
        map.put("destinations", destinations);
        map.putAll(keys(traffic, state));
        map.putAll(JsonRecords.write(order.document(plain)));
        return map;
    }

    private static RingLoad load(
            RingTraffic traffic, RingState<RingMember> state, List<RingMember> members, int[] weights) {
        RingLoad load = RingLoad.of(members.stream().mapToLong(traffic::routed).toArray(), weights);
        for (HotKeys.HotKey hot : traffic.hotKeys(HOT)) {
            RingMember member = state.destinationOf(hot.hash());
            if (member != null) {
                int index = members.indexOf(member);
                load = load.withHotKey(index, hot.share(), RingDocuments.share(weights[index], state));
            }
        }
        return load;
    }

    /** Describes a change, with its effect on the ring's traffic and backlogs. */
    Map<String, @Nullable Object> change(Call call, RingChange<RingMember> change, RingPauses.Survey survey) {
        Call plain = call.withoutQuery().withoutBody();
        RingState<RingMember> before = change.before();
        Map<String, @Nullable Object> status = keys(new RingTraffic(counts.apply(plain), before), before);
        status.put(
                "destinations", destinations(plain, List.copyOf(change.weights().keySet())));
        status.putAll(JsonRecords.write(order.document(plain)));
        status.put(RingPauses.FIELD, survey.keys());
        status.put(RingDelays.FIELD, survey.delays());
        Map<String, @Nullable Object> map = RingDocuments.change(change, new RingReachability(node));
        ExchangeRecord exchange = call.visibleVhost().requireExchange(call.at("exchange"));
        List<RingWarnings.Warning> nested =
                NestedRing.joining(exchange, change).map(NestedRing::warning).toList();
        map.putAll(RingForecast.of(change, Json.node(Json.text(status))).document(nested));
        map.put("pins", RingDocuments.pins(call.visibleVhost(), call.at("exchange")));
        RingPauses.hide(call, Listing.maps(map.get("moved_paused_keys")));
        RingPauses.hide(call, Listing.maps(map.get("moved_long_delays")));
        return visible(call, map, "moved_hot_keys");
    }

    private static Map<String, @Nullable Object> keys(RingTraffic traffic, RingState<RingMember> state) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("unanswered_nodes", traffic.unanswered());
        map.put("distinct_keys", traffic.keys().distinct());
        map.put("hot_keys", hotKeys(traffic, state));
        return map;
    }

    /**
     * The destinations, each with its node, state and backlog. The backlog is null for an exchange, and for a queue
     * that is down.
     */
    private List<Map<String, @Nullable Object>> destinations(Call call, List<RingMember> members) {
        List<QueueRecord> records = members.stream()
                .map(RingMember::destination)
                .filter(QueueRecord.class::isInstance)
                .map(QueueRecord.class::cast)
                .toList();
        Map<Destination, Map<String, @Nullable Object>> documents = new HashMap<>();
        List<Map<String, @Nullable Object>> answers = queues.of(call, records);
        for (int i = 0; i < records.size(); i++) {
            documents.put(records.get(i), answers.get(i));
        }
        RingReachability reachability = new RingReachability(node);
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        for (RingMember member : members) {
            Map<String, @Nullable Object> destination = reachability.document(member);
            Map<String, @Nullable Object> queue = documents.getOrDefault(member.destination(), Map.of());
            destination.put("state", queue.getOrDefault("state", destination.get("state")));
            BACKLOG.forEach(field -> destination.put(field, isDown(destination) ? null : queue.get(field)));
            destination.put(
                    "pinned",
                    call.visibleVhost()
                                    .operatorWeights()
                                    .pin(
                                            call.at("exchange"),
                                            DestinationKind.of(member.destination()),
                                            member.destination().name())
                            != null);
            destination.put("settle_rate", settleRate(queue));
            destination.put(ReplicaDocuments.REPLICATION, queue.get(ReplicaDocuments.REPLICATION));
            all.add(destination);
        }
        return all;
    }

    /** Messages per second that consumers acknowledge, or take without acknowledgement. */
    private static double settleRate(Map<String, @Nullable Object> queue) {
        Map<String, @Nullable Object> statistics = Listing.map(queue.get("message_stats"));
        return Stream.of("ack_details", "deliver_no_ack_details", "get_no_ack_details")
                .mapToDouble(field ->
                        Listing.map(statistics.get(field)).get("rate") instanceof Number rate ? rate.doubleValue() : 0)
                .sum();
    }

    private static boolean isDown(Map<String, @Nullable Object> destination) {
        return RingReachability.DOWN.equals(destination.get("state"));
    }

    /** How many of these key hashes the ring routes to each destination. */
    private static long[] sampled(RingState<RingMember> state, List<RingMember> members, long[] hashes) {
        Map<RingMember, Integer> index = new HashMap<>();
        members.forEach(member -> index.put(member, index.size()));
        long[] sampled = new long[members.size()];
        for (long hash : hashes) {
            RingMember member = state.destinationOf(hash);
            Integer at = member == null ? null : index.get(member);
            if (at != null) {
                sampled[at]++;
            }
        }
        return sampled;
    }

    private static void test(Map<String, @Nullable Object> map, long[] sampled, int[] weights) {
        ChiSquared test = null;
        try {
            test = ChiSquared.of(sampled, weights);
        } catch (IllegalArgumentException e) {
            // There are too few keys or destinations for a chi-squared test. The document's verdict says so.
        }
        map.put("chi_squared", test == null ? null : test.statistic());
        map.put("degrees_of_freedom", test == null ? null : test.degreesOfFreedom());
        map.put("p_value", test == null ? null : test.pValue());
        map.put("cramers_v", test == null ? null : test.cramersV());
        map.put("max_to_mean", test == null ? null : test.maxToMean());
        map.put("alpha", ALPHA);
        map.put("verdict", test == null ? "too few keys" : test.pValue() >= ALPHA ? "uniform" : "not uniform");
    }

    private static List<Map<String, @Nullable Object>> hotKeys(RingTraffic traffic, RingState<RingMember> state) {
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        for (HotKeys.HotKey hot : traffic.hotKeys(HOT)) {
            RingMember member = state.destinationOf(hot.hash());
            Map<String, @Nullable Object> map = new LinkedHashMap<>();
            map.put("key", new String(hot.key(), UTF_8));
            map.put("hash", HexFormat.of().toHexDigits(hot.hash()));
            map.put("share", hot.share());
            if (member != null) {
                map.putAll(RingDocuments.destination(member));
            }
            all.add(map);
        }
        return all;
    }
}
