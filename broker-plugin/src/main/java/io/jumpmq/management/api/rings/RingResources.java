package io.jumpmq.management.api.rings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.api.rings.document.ChangeDocument;
import io.jumpmq.management.api.rings.document.HistoryEntry;
import io.jumpmq.management.api.rings.document.KeyLocation;
import io.jumpmq.management.api.rings.document.RingDocument;
import io.jumpmq.management.api.rings.document.RingSummary;
import io.jumpmq.management.api.rings.document.StatusDocument;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import io.jumpmq.security.Permission.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code /rings}: shows and changes the rings of consistent-hash exchanges. RabbitMQ has no such routes. */
public final class RingResources {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.ring");
    /** The fields of the list for which all nodes must be asked. */
    private static final List<String> GATHERED = List.of("abandoned", "messages", "worst_problem", "incomplete");

    /** Serialises weight changes, so that each response describes the change that its own request made. */
    private final ReentrantLock changing = new ReentrantLock();

    private final Node node;
    private final ScatterGather gathering;
    private final RingStatus status;
    private final RingOrderResources order;
    private final RingPauses pauses;

    /** Gathers a ring's state from every node. */
    private final Function<Call, List<ScatterGather.Part>> views;

    public RingResources(
            Node node,
            ScatterGather gathering,
            Statistics statistics,
            QueueDocuments queues,
            RingPauses pauses,
            RowsForUser rows) {
        this.node = node;
        this.pauses = pauses;
        this.order = new RingOrderResources(node, gathering, new RetirementResources(node, gathering, pauses));
        this.status = new RingStatus(node, gathering, queues, statistics, order, pauses, rows, RingResources::router);
        this.gathering = gathering;
        this.views = gathering.each("/rings/{vhost}/{exchange}/nodes", this::view);
    }

    public void addTo(Routes routes) {
        order.addTo(routes);
        String ring = "/rings/{vhost}/{exchange}";
        routes.get("/rings", call -> list(call, call.visibleVhosts()))
                .get("/rings/{vhost}", call -> list(call, List.of(call.visibleVhost())))
                .get(ring, call -> Listing.of(call, JsonRecords.write(whole(call))))
                .putLarge(ring, RingResources::requireChangeable, this::restore)
                .get(ring + "/nodes", call -> {
                    router(call);
                    return Answer.of(JsonRecords.write(RingAgreement.of(call, views.apply(call))));
                })
                .get(ring + "/locate", this::locate)
                .askLarge(ring + "/preview", Call::visibleVhost, this::preview)
                .putLarge(ring + "/weights", RingResources::requireChangeable, this::setWeights)
                .delete(
                        ring + "/pins/q/{destination}",
                        RingResources::requireChangeable,
                        call -> unpin(call, DestinationKind.QUEUE))
                .delete(
                        ring + "/pins/e/{destination}",
                        RingResources::requireChangeable,
                        call -> unpin(call, DestinationKind.EXCHANGE))
                .get(
                        ring + "/uniformity",
                        call -> Listing.of(
                                call,
                                JsonRecords.write(
                                        status.document(call, router(call).state()))))
                .get(ring + "/history", call -> Answer.of(JsonRecords.write(history(call))))
                .get(ring + "/history/{epoch}/revert", this::previewRevert)
                .post(ring + "/history/{epoch}/revert", RingResources::requireChangeable, call -> {
                    VirtualHost vhost = call.vhost();
                    return restore(call, vhost, before(call, router(call, vhost)), List.of());
                })
                .get(
                        ring + "/history/{epoch}/export",
                        call -> export(call, changeAt(call, router(call)).before(), List.of()))
                .get(
                        ring + "/export",
                        call -> export(
                                call,
                                router(call).state(),
                                call.visibleVhost().ringWeights().pins(call.at("exchange"))));
    }

    /**
     * Checks the same permissions as for a binding. Write permission on the destinations is checked once the body names
     * them.
     */
    static void requireChangeable(Call call) {
        VirtualHost vhost = call.vhost();
        router(call, vhost);
        call.require(vhost, Operation.READ, "exchange", call.at("exchange"));
    }

    static ConsistentHashRouter router(Call call) {
        return router(call, call.visibleVhost());
    }

    private static ConsistentHashRouter router(Call call, VirtualHost vhost) {
        if (vhost.exchange(call.at("exchange")) == null) {
            throw HttpError.notFound();
        }
        return Rings.require(vhost, call.at("exchange"));
    }

    /** The ring's state on this node, with the node's applied index in the catalog's log. */
    private Answer view(Call call) {
        record View(RingState<RingMember> ring, long appliedIndex) {}
        View view = Call.await(node.broker()
                .commands()
                .look(unused -> new View(router(call).state(), node.cluster().appliedIndex())));
        // head() computes the ring's digest. Call it on this thread, so that the hashing does not hold up the catalog's
        // loop.
        return Answer.of(JsonRecords.write(new RingAgreement.View(RingDocuments.head(view.ring), view.appliedIndex)));
    }

    private Answer list(Call call, List<VirtualHost> vhosts) {
        List<ExchangeRecord> all = new ArrayList<>();
        vhosts.forEach(vhost ->
                vhost.exchanges().stream().filter(ExchangeRecord::hasRing).forEach(all::add));
        Comparator<ExchangeRecord> order =
                Comparator.comparing(ExchangeRecord::vhost).thenComparing(ExchangeRecord::name);
        RingQueues queues = new RingQueues(node);
        RingReachability reachability = new RingReachability(node, queues);
        Optional<RingProblems> problems = Optional.ofNullable(problems(call, queues, all));
        return Listing.of(call, all, order, ExchangeRecord::name, exchange -> {
            RingState<RingMember> state = ((ConsistentHashRouter) exchange.router()).state();
            return JsonRecords.write(new RingSummary(
                    exchange.vhost(),
                    exchange.name(),
                    state.algorithm().toString(),
                    state.seed(),
                    RingDocuments.head(state),
                    state.weights().size(),
                    exchange.ordering() != null,
                    reachability.downShare(state),
                    problems.map(found -> found.abandoned(exchange)),
                    problems.map(found -> found.condition(exchange)).orElse(null)));
        });
    }

    /** Null if the list needs nothing from other nodes. Routers are asked only about rings that could have dead ends. */
    private @Nullable RingProblems problems(Call call, RingQueues queues, List<ExchangeRecord> rings) {
        if (rings.isEmpty() || !Listing.needsAny(call, GATHERED)) {
            return null;
        }
        boolean hasExchanges =
                rings.stream().anyMatch(ring -> !RingTopology.exchanges(ring).isEmpty());
        return new RingProblems(node, hasExchanges ? gathering.withRouters() : gathering, call, queues, rings);
    }

    private RingDocument whole(Call call) {
        ConsistentHashRouter router = router(call);
        RingState<RingMember> state = router.state();
        StatusDocument document = status.document(call, state);
        RingMemory.reserveRuns(call, state);
        return new RingDocument(
                call.at("vhost"),
                call.at("exchange"),
                state.algorithm().toString(),
                state.seed(),
                router.hashedOn(),
                RingDocuments.head(state),
                document,
                RingDocuments.runs(state));
    }

    private Answer locate(Call call) {
        ConsistentHashRouter router = router(call);
        byte[] key = key(call);
        RingState<RingMember> state = router.state();
        if (state.bucketCount() == 0) {
            throw new HttpError(404, "empty_ring", "this exchange has no bindings, so it routes no key");
        }
        long hash = router.hash(key);
        int bucket = state.algorithm().bucket(hash, state.seed(), state.bucketCount());
        RingMember member = state.destinationAt(bucket);
        RingReachability reachability = new RingReachability(node);
        return Answer.of(JsonRecords.write(new KeyLocation(
                new String(key, UTF_8),
                state.algorithm().toString(),
                state.seed(),
                HexFormat.of().toHexDigits(hash),
                bucket,
                state.bucketCount(),
                RingDocuments.name(member),
                reachability.node(member.destination()),
                reachability.state(member.destination()),
                state.epoch())));
    }

    public static byte[] key(Call call) {
        return KeyFields.read(call::query)
                .orElseThrow(() -> HttpError.badRequest("missing key: pass ?key=order-42, or its bytes as ?hex=6f72"));
    }

    // Changes.

    private static List<Command.Weight> weights(Fields fields) {
        JsonNode weights = fields.node().get("weights");
        List<Command.Weight> all = new ArrayList<>();
        if (weights != null && weights.isObject()) {
            weights.properties()
                    .forEach(entry -> all.add(new Command.Weight(
                            DestinationKind.QUEUE, entry.getKey(), weight(entry.getKey(), entry.getValue()))));
        }
        for (Fields weight : weights != null && weights.isObject() ? List.<Fields>of() : fields.objects("weights")) {
            String name = weight.requiredText("destination");
            String kind = weight.text("destination_type", "queue");
            if (!kind.equals("queue") && !kind.equals("exchange")) {
                throw HttpError.badRequest("destination_type must be queue or exchange, not '" + kind + "'");
            }
            all.add(new Command.Weight(
                    kind.equals("queue") ? DestinationKind.QUEUE : DestinationKind.EXCHANGE,
                    name,
                    weight(name, weight.node().get("weight"))));
        }
        if (all.isEmpty()) {
            throw HttpError.badRequest("missing weights: send {\"weights\": {\"QUEUE\": 2}}");
        }
        return all;
    }

    private static int weight(String name, @Nullable JsonNode value) {
        if (value == null || !value.isInt()) {
            throw HttpError.badRequest("the weight of '" + name + "' must be a whole number, not " + value);
        }
        return value.intValue();
    }

    private Answer preview(Call call) {
        VirtualHost vhost = call.visibleVhost();
        RingState<RingMember> now = router(call, vhost).state();
        Fields fields = call.json();
        List<Command.Weight> weights = weights(fields);
        RingMemory.reservePlan(call, now, weights);
        RingChange<RingMember> change =
                Rings.plan(vhost, call.at("exchange"), weights).change();
        Record preview = fields.truth(MinimalChange.FIELD, false)
                ? MinimalPreview.of(call, change, scaled -> preview(call, scaled, Set.of()))
                : preview(call, change, fields.truth("retire", false) ? leaving(change) : Set.of());
        return Answer.of(JsonRecords.write(preview));
    }

    private Answer previewRevert(Call call) {
        VirtualHost vhost = call.visibleVhost();
        ConsistentHashRouter router = router(call, vhost);
        RingState<RingMember> earlier = changeAt(call, router).before();
        RingMemory.reserveRuns(call, earlier);
        RingMemory.reserveBuckets(call, earlier.bucketCount());
        RingState<RingMember> restored = Rings.restored(vhost, call.at("exchange"), Rings.array(earlier));
        return Answer.of(JsonRecords.write(preview(call, new RingChange<>(router.state(), restored), Set.of())));
    }

    private static Set<RingMember> leaving(RingChange<RingMember> change) {
        Set<RingMember> leaving = new HashSet<>(change.before().weights().keySet());
        leaving.removeAll(change.after().weights().keySet());
        return leaving;
    }

    private ChangeDocument preview(Call call, RingChange<RingMember> change, Set<RingMember> retiring) {
        RingMemory.reserveFlows(call, change);
        return status.change(call, change, pauses.before(call, change), retiring);
    }

    private static Answer export(Call call, RingState<RingMember> state, List<Command.Weight> pins) {
        RingMemory.reserveRuns(call, state);
        return Answer.of(RingDocuments.file(state, pins));
    }

    private Answer setWeights(Call call) {
        VirtualHost vhost = call.vhost();
        ConsistentHashRouter router = router(call, vhost);
        Fields fields = call.json();
        List<Command.Weight> weights = weights(fields);
        if (fields.truth(MinimalChange.FIELD, false)) {
            throw HttpError.badRequest("only a preview takes \"minimal\": request the preview, and send its"
                    + " minimal.weights here, with its before.epoch as if_epoch");
        }
        requireDestinations(call, vhost, router.state(), weights);
        return change(
                call,
                vhost,
                router,
                new Command.SetWeights(vhost.name(), call.at("exchange"), weights, ifEpoch(fields)),
                fields.truth("pin", false) ? weights : List.of(),
                entry -> gives(entry.change(), weights));
    }

    private static Answer unpin(Call call, DestinationKind kind) {
        VirtualHost vhost = call.vhost();
        call.require(vhost, Operation.WRITE, Documents.kind(kind), call.at("destination"));
        call.carryOut(new Command.UnpinWeight(vhost.name(), call.at("exchange"), kind, call.at("destination")));
        return Answer.done();
    }

    /** Checks the permissions of a bind or an unbind for each destination that a request names. */
    private static void requireDestinations(
            Call call, VirtualHost vhost, RingState<RingMember> ring, List<Command.Weight> weights) {
        Authorization user = call.authorization(vhost);
        Map<RingMember, Integer> members = ring.weights();
        for (Command.Weight weight : weights) {
            user.require(Operation.WRITE, Documents.kind(weight.kind()), weight.destination());
            QueueRecord queue = vhost.queue(weight.destination());
            if (weight.weight() > 0 && (queue == null || !members.containsKey(new RingMember(queue)))) {
                user.requireJoining(call.at("exchange"), weight.kind(), weight.destination());
            }
        }
    }

    static OptionalLong ifEpoch(Fields fields) {
        return fields.has("if_epoch") ? OptionalLong.of(fields.number("if_epoch", 0)) : OptionalLong.empty();
    }

    private Answer restore(Call call) {
        RingDocuments.Contents file = RingDocuments.read(call.json());
        file.misfit(router(call, call.vhost()).state().seed()).ifPresent(reason -> {
            throw HttpError.badRequest(reason);
        });
        return restore(call, call.vhost(), file.array(), file.pins());
    }

    /** The ring's state before the change that led to the epoch in the path. */
    private static Command.RingArray before(Call call, ConsistentHashRouter router) {
        return Rings.array(changeAt(call, router).before());
    }

    /** The change that led to the epoch in the path. */
    static RingChange<RingMember> changeAt(Call call, ConsistentHashRouter router) {
        return router.history().stream()
                .filter(entry -> Long.toString(entry.change().after().epoch()).equals(call.at("epoch")))
                .findFirst()
                .map(RingHistory.Entry::change)
                .orElseThrow(() -> new HttpError(
                        404,
                        "not_found",
                        "the history has no entry for epoch " + call.at("epoch")
                                + ": only the most recent changes are kept"));
    }

    private Answer restore(Call call, VirtualHost vhost, Command.RingArray array, List<Command.Weight> pins) {
        ConsistentHashRouter router = router(call, vhost);
        String epoch = call.query("if_epoch");
        OptionalLong ifEpoch;
        try {
            ifEpoch = epoch == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(epoch));
        } catch (NumberFormatException e) {
            throw HttpError.badRequest("if_epoch must be a whole number, not '" + epoch + "'");
        }
        RingState<RingMember> replaced = router.state();
        requireDestinations(call, vhost, replaced, array.runs());
        requireDestinations(call, vhost, replaced, pins);
        replaced.weights().keySet().stream()
                .map(RingMember::destination)
                .forEach(old -> call.require(vhost, Operation.WRITE, Documents.kind(old), old.name()));
        if (!call.isAdministrator()) {
            // Any other state of the ring may have destinations that were not checked.
            Rings.requireEpoch(vhost.requireExchange(call.at("exchange")), replaced, ifEpoch.orElse(replaced.epoch()));
            ifEpoch = OptionalLong.of(replaced.epoch());
        }
        return change(
                call,
                vhost,
                router,
                new Command.RestoreRing(vhost.name(), call.at("exchange"), array, ifEpoch),
                pins,
                entry -> entry.user().equals(call.user().name()));
    }

    /** Carries out a command that changes the ring, and pins weights in the same step. */
    private Answer change(
            Call call,
            VirtualHost vhost,
            ConsistentHashRouter router,
            Command command,
            List<Command.Weight> pins,
            Predicate<RingHistory.Entry> isIts) {
        pauses.requireConsent(call, command);
        RingChange<RingMember> change;
        changing.lock();
        try {
            long since = router.state().epoch();
            if (pins.isEmpty()) {
                call.withoutQuery().carryOut(command);
            } else {
                call.withoutQuery().carryOut(command, new Command.PinWeights(vhost.name(), call.at("exchange"), pins));
            }
            change = made(router, since, isIts);
            LOG.info(
                    "user '{}' changed the ring of exchange '{}' in vhost '{}': epoch {} to {}, {} % of keys move",
                    call.user().name(),
                    call.at("exchange"),
                    vhost.name(),
                    change.before().epoch(),
                    change.after().epoch(),
                    String.format("%.2f", 100 * change.movement().total()));
        } finally {
            changing.unlock();
        }
        if (call.awaitsAll()) {
            call.awaitAll();
        }
        return Answer.of(JsonRecords.write(new ChangeDocument.Applied(
                status.change(call, change, pauses.survey(call), Set.of()),
                RingAgreement.of(call, views.apply(call.withoutBody())))));
    }

    /**
     * Finds the ring change that a request's command has made, among the history's entries since an epoch. Others may
     * have changed the ring meanwhile, such as clients that bind, so {@code isIts} identifies the entry. Returns an
     * empty change if the ring already had the requested state.
     */
    private static RingChange<RingMember> made(
            ConsistentHashRouter router, long since, Predicate<RingHistory.Entry> isIts) {
        RingState<RingMember> now = router.state();
        RingChange<RingMember> made = new RingChange<>(now, now);
        for (RingHistory.Entry entry : router.history()) {
            if (entry.change().before().epoch() >= since && isIts.test(entry)) {
                made = entry.change();
            }
        }
        return made;
    }

    /** Whether a change sets exactly these weights, and leaves all others unchanged. */
    private static boolean gives(RingChange<RingMember> change, List<Command.Weight> weights) {
        Map<List<String>, Integer> wanted = new HashMap<>();
        weights.forEach(
                weight -> wanted.put(List.of(Documents.kind(weight.kind()), weight.destination()), weight.weight()));
        for (Map.Entry<RingMember, RingChange.Weight> weight : change.weights().entrySet()) {
            RingMember member = weight.getKey();
            Integer asked =
                    wanted.remove(List.of(Documents.kind(member.destination()), Documents.name(member.destination())));
            if (weight.getValue().after() != (asked == null ? weight.getValue().before() : asked)) {
                return false;
            }
        }
        return wanted.values().stream().allMatch(weight -> weight == 0);
    }

    private static List<HistoryEntry> history(Call call) {
        return router(call).history().stream()
                .map(entry -> document(call, entry))
                .toList();
    }

    private static HistoryEntry document(Call call, RingHistory.Entry entry) {
        RingChange<RingMember> change = entry.change();
        List<HistoryEntry.Weight> weights = new ArrayList<>();
        change.weights().forEach((member, weight) -> {
            if (weight.changed()) {
                weights.add(new HistoryEntry.Weight(RingDocuments.name(member), weight.before(), weight.after()));
            }
        });
        return new HistoryEntry(
                change.after().epoch(),
                entry.atMillis(),
                entry.user(),
                change.movement().total(),
                change.after().bucketCount(),
                weights,
                RingOrderResources.lostOrder(call, change));
    }
}
