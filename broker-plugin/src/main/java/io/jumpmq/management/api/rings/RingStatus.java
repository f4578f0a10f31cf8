package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.api.queues.ReplicaDocuments;
import io.jumpmq.management.api.rings.document.ChangeDocument;
import io.jumpmq.management.api.rings.document.DestinationState;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.HeldKeys;
import io.jumpmq.management.api.rings.document.KeyTraffic;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.management.api.rings.document.StatusDocument;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.management.api.status.UnservedQueues;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A ring's status in the whole cluster: the state and backlog of its destinations, and how its traffic spreads. */
final class RingStatus {

    private static final int MAX_PROBLEMS = 200;

    /** The fields of a queue's document that a {@link DestinationState} is made from. */
    private static final Columns STATE = Columns.of(List.of(
            "state",
            ReplicaDocuments.REPLICATION,
            "messages",
            "messages_ready",
            "messages_unacknowledged",
            "stuck_keys",
            "consumers",
            "message_stats"));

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
    StatusDocument document(Call call, RingState<RingMember> state) {
        Call plain = call.withoutQuery().withoutBody();
        RingQueues ringQueues = new RingQueues(node);
        WorkerSurvey workers = new WorkerSurvey(call, state, ringQueues);
        List<ScatterGather.Part> parts = counts.apply(workers.question());
        RingDeadEnds deadEnds = new RingDeadEnds(parts, state);
        RingObservations observed = new RingObservations(state, new RingTraffic(parts, state), deadEnds);
        Set<RingMember> members = state.weights().keySet();
        Map<RingMember, DestinationState> states = states(plain, members);
        RingOrder ordering = order.document(plain);
        HeldKeys held = pauses.document(call);
        ExchangeRecord exchange = call.visibleVhost().requireExchange(call.at("exchange"));
        RingProblems problems = new RingProblems(node, gathering.withRouters(), call, ringQueues, List.of(exchange));
        List<Map<String, @Nullable Object>> rows = problems.rows(exchange);
        List<Map<String, @Nullable Object>> listed = rows.subList(0, Math.min(rows.size(), MAX_PROBLEMS));
        List<StatusDocument.Destination> destinations = new ArrayList<>();
        for (RingMember member : members) {
            destinations.add(observed.destination(
                    member,
                    Objects.requireNonNull(states.get(member)),
                    problems.worstOf(exchange, member.destination(), deadEnds.isDeadEnd(member))));
        }
        int downBuckets = destinations.stream()
                .filter(one -> RingReachability.DOWN.equals(one.state().state()))
                .mapToInt(StatusDocument.Destination::weight)
                .sum();
        return new StatusDocument(
                state.epoch(),
                state.bucketCount(),
                RingDocuments.share(downBuckets, state),
                observed.routed(),
                observed.unroutable(),
                deadEnds.uncounted(),
                observed.sampledKeys(),
                observed.uniformity(),
                observed.load(),
                destinations,
                visible(call, observed.keys()),
                ordering,
                held,
                problems.abandoned(exchange),
                ringQueues.indirectNames(exchange),
                problems.condition(exchange, deadEnds.hasAny(), deadEnds.uncounted()),
                rowsForUser.complete(call.withoutBody(), listed, problems.hasSilentNode()),
                rows.size() - listed.size(),
                RingDocuments.pins(call.visibleVhost(), exchange.name()),
                workers.in(parts, exchange),
                StartupQueues.in(parts),
                Stream.of(
                                StatusWarnings.ofDestinations(destinations),
                                warnings(call, exchange, deadEnds),
                                StatusWarnings.ofLostOrder(ordering.lostOrder()),
                                StatusWarnings.ofPauses(held))
                        .flatMap(Function.identity())
                        .toList(),
                ignoredSettings(exchange));
    }

    private static Stream<Warning> warnings(Call call, ExchangeRecord ring, RingDeadEnds deadEnds) {
        return Stream.of(
                        deadEnds.warnings(showsKeys(call)),
                        UndoneWeight.on(call.visibleVhost(), ring).stream().map(UndoneWeight::warning),
                        FlappingWeight.on(ring, System.currentTimeMillis()).stream()
                                .map(FlappingWeight::warning),
                        NestedRing.starvedBy(ring).map(NestedRing::warning))
                .flatMap(Function.identity());
    }

    private Optional<List<StatusDocument.Ignored>> ignoredSettings(ExchangeRecord ring) {
        List<StatusDocument.Ignored> all = IgnoredSettings.of(ring).stream()
                .map(one -> new StatusDocument.Ignored(one.key(), one.policy(), one.reason()))
                .toList();
        return all.isEmpty() ? Optional.empty() : Optional.of(all);
    }

    /**
     * Describes a change, with its effect on the ring's traffic and backlogs.
     *
     * @param retiring the queues whose backlogs move with their keys
     */
    ChangeDocument change(
            Call call, RingChange<RingMember> change, RingPauses.Survey survey, Set<RingMember> retiring) {
        Call plain = call.withoutQuery().withoutBody();
        KeyTraffic keys = new RingTraffic(counts.apply(plain), change.before()).document(change.before());
        Forecast forecast = new RingForecast<>(
                        change,
                        member -> Documents.name(member.destination()),
                        states(plain, change.weights().keySet()),
                        retiring)
                .of(
                        keys,
                        order.document(plain),
                        new HeldKeys(survey.keys(), 0),
                        queue -> RingPauses.mayRead(call, queue));
        ExchangeRecord exchange = call.visibleVhost().requireExchange(call.at("exchange"));
        return RingDocuments.change(
                change,
                new RingReachability(node),
                visible(call, forecast, NestedRing.joining(exchange, change).map(NestedRing::warning)),
                RingDocuments.pins(call.visibleVhost(), exchange.name()));
    }

    private static KeyTraffic visible(Call call, KeyTraffic keys) {
        return showsKeys(call)
                ? keys
                : new KeyTraffic(
                        keys.unansweredNodes(),
                        keys.distinctKeys(),
                        keys.hotKeys().stream().map(KeyTraffic.HotKey::hidden).toList());
    }

    /** Hides the hot keys that the user may not read, and adds the warnings that only the broker's objects reveal. */
    private static Forecast visible(Call call, Forecast forecast, Stream<Warning> further) {
        return new Forecast(
                forecast.movedMessageShare(),
                forecast.movedHotKeys().stream()
                        .map(key -> showsKeys(call) ? key : key.hidden())
                        .toList(),
                forecast.movedPausedKeys(),
                forecast.movedPausedKeysOmitted(),
                forecast.strandedMessages(),
                forecast.longestWait(),
                forecast.unansweredNodes(),
                Stream.concat(forecast.warnings().stream(), further).toList());
    }

    private static boolean showsKeys(Call call) {
        return RingPauses.mayRead(call, call.at("exchange"));
    }

    /** The states of these destinations. It keeps only one batch of the queues' documents at a time. */
    private Map<RingMember, DestinationState> states(Call call, Set<RingMember> members) {
        RingReachability reachability = new RingReachability(node);
        List<QueueRecord> records = new ArrayList<>();
        Deque<RingMember> asked = new ArrayDeque<>();
        Map<RingMember, DestinationState> states = new HashMap<>();
        for (RingMember member : members) {
            if (member.destination() instanceof QueueRecord queue) {
                records.add(queue);
                asked.add(member);
            } else {
                states.put(member, state(call, member, Map.of(), reachability));
            }
        }
        queues.inBatches(call, records, STATE).forEachOrdered(document -> {
            RingMember member = asked.remove();
            states.put(member, state(call, member, document, reachability));
        });
        return states;
    }

    /** @param queue the queue's own document; empty for an exchange */
    private static DestinationState state(
            Call call, RingMember member, Map<String, @Nullable Object> queue, RingReachability reachability) {
        Destination destination = member.destination();
        String state = queue.get("state") instanceof String own ? own : reachability.state(destination);
        Map<String, @Nullable Object> counts = state.equals(RingReachability.DOWN) ? Map.of() : queue;
        Object replication = queue.get(ReplicaDocuments.REPLICATION);
        return new DestinationState(
                RingDocuments.name(member),
                reachability.node(destination),
                state,
                count(counts, "messages"),
                count(counts, "messages_ready"),
                count(counts, "messages_unacknowledged"),
                count(counts, "consumers"),
                call.visibleVhost()
                        .ringWeights()
                        .of(call.at("exchange"), DestinationKind.of(destination), destination.name())
                        .pinned(),
                settleRate(queue),
                Listing.number(counts, "stuck_keys"),
                replication == null ? null : Listing.map(replication));
    }

    private static @Nullable Long count(Map<String, @Nullable Object> queue, String field) {
        return queue.get(field) instanceof Number count ? count.longValue() : null;
    }

    private static double settleRate(Map<String, @Nullable Object> queue) {
        Map<String, @Nullable Object> statistics = Listing.map(queue.get("message_stats"));
        return Stream.of("ack_details", "deliver_no_ack_details", "get_no_ack_details")
                .mapToDouble(field ->
                        Listing.map(statistics.get(field)).get("rate") instanceof Number rate ? rate.doubleValue() : 0)
                .sum();
    }
}
