package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingDraft;
import io.jumpmq.broker.catalog.RingKey;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.HeldKeys;
import io.jumpmq.management.api.rings.document.HeldKeys.PausedKey;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.value.AmqpException;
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
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The paused keys of the queues behind a ring. When the ring moves a paused key, the pause stays in the old queue (it
 * is <i>left behind</i>), and the key's new queue delivers its messages. A change that would do that needs the caller's
 * consent, and the ring's document lists the pauses that were left behind.
 */
public final class RingPauses {

    private static final String CONSENT = "ignore_pauses";
    private static final int MAX_LISTED = 1_000;

    /** A queue that has not answered after this time counts as down. */
    private static final long FAILOVER_MILLIS = 10_000;

    /**
     * What the nodes have reported. It has keys that the user {@linkplain #mayRead may not read}.
     *
     * @param keys the paused keys, starting with those left behind
     * @param failingOver the elastic queues that have not answered, although enough of their replicas are reachable
     */
    record Survey(List<PausedKey> keys, List<QueueRecord> failingOver) {}

    /**
     * One node's answer. Nodes of different versions exchange it: add fields, and change none.
     *
     * @param answered the elastic queues whose paused keys it covers completely
     */
    private record Report(List<PausedKey> pausedKeys, List<String> answered) {}

    private final Node node;
    private final LeaderRequests leaders;
    private final Function<Call, List<ScatterGather.Part>> parts;

    public RingPauses(Node node, ScatterGather gathering, LeaderRequests leaders) {
        this.node = node;
        this.leaders = leaders;
        this.parts = gathering.each("paused keys of a ring", this::ownKeys);
    }

    /** As {@link #survey}, but first waits for each queue that is failing over and would lose keys through this change. */
    Survey before(Call call, RingChange<RingMember> change) {
        return complete(call, survey(call), change);
    }

    private Survey complete(Call call, Survey first, RingChange<RingMember> change) {
        return leaders.retry(
                first, () -> survey(call), survey -> !losesKeys(survey.failingOver, change), FAILOVER_MILLIS);
    }

    private boolean losesKeys(List<QueueRecord> queues, RingChange<RingMember> change) {
        return !queues.isEmpty()
                && Call.await(node.broker()
                                .commands()
                                .look(unused ->
                                        queues.stream().map(RingKey::anyOf).toList()))
                        .stream()
                        .anyMatch(key -> key.mayLeave(change));
    }

    private static List<QueueRecord> elasticQueues(VirtualHost vhost) {
        return vhost.queues().stream().filter(QueueRecord::isElastic).toList();
    }

    /** Whether the exchange routes to any elastic queue. Only those can pause a key. */
    private boolean leadsToElasticQueue(VirtualHost vhost, ExchangeRecord exchange) {
        List<QueueRecord> queues = elasticQueues(vhost);
        return !queues.isEmpty()
                && Call.await(node.broker()
                        .commands()
                        .look(unused -> queues.stream()
                                .anyMatch(queue -> RingKey.entrancesOf(queue).contains(exchange))));
    }

    /** Asks all reachable nodes. */
    Survey survey(Call call) {
        List<QueueRecord> elastic = elasticQueues(call.visibleVhost());
        if (elastic.isEmpty()) {
            return new Survey(List.of(), List.of());
        }
        List<PausedKey> keys = new ArrayList<>();
        Set<String> answered = new HashSet<>();
        for (ScatterGather.Part part : parts.apply(call.withoutQuery().withoutBody())) {
            Report report = Json.recordOf(Listing.map(part.document()), Report.class);
            keys.addAll(report.pausedKeys);
            answered.addAll(report.answered);
        }
        keys.sort(Comparator.comparing(key -> !key.leftBehind()));
        ReplicaHealth health = new ReplicaHealth(node);
        return new Survey(
                keys,
                elastic.stream()
                        .filter(queue -> !answered.contains(queue.name()))
                        .filter(health::canBeLed)
                        .toList());
    }

    /** The fields of a ring's document that list its paused keys. */
    HeldKeys document(Call call) {
        Survey survey = survey(call);
        return new HeldKeys(
                survey.keys.stream()
                        .limit(MAX_LISTED)
                        .map(key -> mayRead(call, key.queue()) ? key : key.hidden())
                        .toList(),
                Math.max(0, survey.keys.size() - MAX_LISTED));
    }

    /** Whether the user may read a queue's or an exchange's messages, of which their keys are a part. */
    static boolean mayRead(Call call, String name) {
        return call.authorization(call.visibleVhost()).allows(Operation.READ, name);
    }

    /** Refuses a command with 409 if it would take a paused key from its queue, unless the request accepts that. */
    public void requireConsent(Call call, Command command) {
        VirtualHost vhost = call.vhost();
        ExchangeRecord exchange = vhost.exchange(exchangeOf(call));
        if (call.asks(CONSENT) || exchange == null || !exchange.hasRing() || !leadsToElasticQueue(vhost, exchange)) {
            return;
        }
        Survey survey = survey(call);
        RingChange<RingMember> change = survey.keys.isEmpty() && survey.failingOver.isEmpty()
                ? null
                : rehearse(vhost, exchange.name(), command);
        if (change == null) {
            return;
        }
        Function<RingMember, String> names = member -> Documents.name(member.destination());
        List<Forecast.PausedKey> moved =
                RingForecast.movedPausedKeys(change, complete(call, survey, change).keys, names, names);
        if (!moved.isEmpty()) {
            Forecast.PausedKey first = mayRead(call, moved.get(0).queue())
                    ? moved.get(0)
                    : moved.get(0).hidden();
            throw new HttpError(
                    409,
                    "paused_keys",
                    "this change may move the paused key '" + (first.key() == null ? first.hex() : first.key())
                            + "' of queue '" + first.queue() + "'"
                            + (moved.size() > 1 ? " and " + (moved.size() - 1) + " more" : "")
                            + ", and a pause does not follow its key: resume or skip the keys first, or add ?"
                            + CONSENT + "=true to the request");
        }
    }

    /**
     * Computes the ring change that a command would make. Returns null if the command will be refused; carrying it out
     * then reports why.
     */
    private @Nullable RingChange<RingMember> rehearse(VirtualHost vhost, String exchange, Command command) {
        return Call.await(node.broker().commands().look(catalog -> {
                    try {
                        RingDraft draft = new RingDraft(vhost, exchange);
                        for (Change change : Decisions.decide(catalog, command)) {
                            if (change instanceof Change.OfRing ofRing
                                    && ofRing.exchange().equals(exchange)) {
                                draft.apply(ofRing);
                            }
                        }
                        return Optional.of(draft.change());
                    } catch (AmqpException e) {
                        return Optional.<RingChange<RingMember>>empty();
                    }
                }))
                .orElse(null);
    }

    /** The name of the ring's exchange in the request's path. In the path of a binding, that is the source. */
    private static String exchangeOf(Call call) {
        return call.at(call.path().containsKey("source") ? "source" : "exchange");
    }

    /**
     * The paused keys of the queues that this node leads, if the ring routes them there or did so before one of its
     * last changes.
     */
    private Answer ownKeys(Call call) {
        VirtualHost vhost = call.visibleVhost();
        ExchangeRecord exchange = vhost.exchange(exchangeOf(call));
        List<PausedKey> all = new ArrayList<>();
        List<String> answered = new ArrayList<>();
        if (exchange != null && exchange.router() instanceof ConsistentHashRouter ring) {
            for (QueueRecord queue : vhost.queues()) {
                OptionalLong count = node.broker().queues().pausedKeys(queue);
                if (count.isPresent() && (count.getAsLong() == 0 || addKeys(all, ring, queue))) {
                    answered.add(queue.name());
                }
            }
        }
        return Answer.of(JsonRecords.write(new Report(all, answered)));
    }

    /** Adds a queue's paused keys, and returns whether the queue has answered. */
    private boolean addKeys(List<PausedKey> all, ConsistentHashRouter ring, QueueRecord queue) {
        List<byte[]> keys;
        try {
            keys = leaders.ask(queue, (leader, loop, reply) -> leader.keys().paused(loop, reply));
        } catch (HttpError | QueueUnreachableException e) {
            return false; // The queue has just moved or been deleted, which must not fail the requests about its ring.
        }
        Set<Destination> entrances = Call.await(node.broker().commands().look(unused -> RingKey.entrancesOf(queue)));
        RingState<RingMember> now = ring.state();
        List<RingState<RingMember>> earlier =
                ring.history().stream().map(entry -> entry.change().before()).toList();
        // Caches the routing by the key's hash. All keys whose hash is unknown have the same routing, which is
        // expensive to compute because it examines every earlier state of the ring.
        Map<OptionalLong, Routing> routings = new HashMap<>();
        for (byte[] key : keys) {
            RingKey routed = RingKey.of(ring, queue, entrances, key);
            Routing routing = routings.computeIfAbsent(routed.hash(), unused -> routing(routed, now, earlier));
            if (routing.isRouted || routing.isLeftBehind) {
                String hash = routed.hash().isEmpty()
                        ? null
                        : HexFormat.of().toHexDigits(routed.hash().getAsLong());
                all.add(new PausedKey(
                        KeyFields.text(key),
                        HexFormat.of().formatHex(key),
                        hash,
                        queue.name(),
                        routing.isLeftBehind,
                        routing.destinations));
            }
        }
        return true;
    }

    /** How the ring routes a paused key; see {@link PausedKey}. */
    private record Routing(boolean isRouted, boolean isLeftBehind, List<String> destinations) {}

    private static Routing routing(RingKey key, RingState<RingMember> now, List<RingState<RingMember>> earlier) {
        Set<RingMember> routes = key.routes(now);
        Stream<RingMember> members = key.hash().isEmpty()
                ? routes.stream()
                : Stream.ofNullable(now.destinationOf(key.hash().getAsLong()));
        return new Routing(
                !routes.isEmpty(),
                routes.isEmpty()
                        && earlier.stream().anyMatch(state -> !key.routes(state).isEmpty()),
                members.map(member -> Documents.name(member.destination()))
                        .sorted()
                        .toList());
    }
}
