package io.jumpmq.management.api;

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
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The paused keys of the queues behind a ring. A pause stays in its queue when the ring moves its key, so a change that
 * would do that needs the caller's consent, and the ring's document lists the pauses that changes have left behind.
 */
final class RingPauses {
    static final String FIELD = "paused_keys";

    private static final String CONSENT = "ignore_pauses";
    private static final int MAX_LISTED = 1_000;

    private final Node node;
    private final LeaderRequests leaders;
    private final Function<Call, List<ScatterGather.Part>> parts;

    RingPauses(Node node, ScatterGather gathering, LeaderRequests leaders) {
        this.node = node;
        this.leaders = leaders;
        this.parts = gathering.each("paused keys of a ring", this::ownKeys);
    }

    /** All that the reachable nodes have, those left behind first. They still need {@link #hide}. */
    List<Map<String, @Nullable Object>> all(Call call) {
        return parts.apply(call.withoutQuery().withoutBody()).stream()
                .flatMap(part -> Listing.maps(part.document()).stream())
                .sorted(Comparator.comparing(key -> !Boolean.TRUE.equals(key.get("left_behind"))))
                .toList();
    }

    /** The fields of a ring's document. */
    Map<String, @Nullable Object> document(Call call) {
        List<Map<String, @Nullable Object>> all = all(call);
        List<Map<String, @Nullable Object>> listed =
                all.stream().limit(MAX_LISTED).toList();
        hide(call, listed);
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put(FIELD, listed);
        map.put(FIELD + "_omitted", all.size() - listed.size());
        return map;
    }

    /** A key needs read permission on its queue, and so does its hash, by which a guess could be checked. */
    static void hide(Call call, List<Map<String, @Nullable Object>> keys) {
        for (Map<String, @Nullable Object> key : keys) {
            if (!call.authorization(call.visibleVhost()).allows(Operation.READ, String.valueOf(key.get("queue")))) {
                key.put("key", KeyFields.HIDDEN);
                key.replace("hex", null);
                key.replace("hash", null);
            }
        }
    }

    /** Refuses a command with 409 if it would take a paused key from its queue, unless the request accepts that. */
    void requireConsent(Call call, Command command) {
        VirtualHost vhost = call.vhost();
        ExchangeRecord exchange = vhost.exchange(exchangeOf(call));
        if (call.asks(CONSENT) || exchange == null || !exchange.hasRing()) {
            return;
        }
        List<Map<String, @Nullable Object>> paused = all(call);
        RingChange<RingMember> change = paused.isEmpty() ? null : rehearse(vhost, exchange.name(), command);
        if (change == null) {
            return;
        }
        List<Map<String, @Nullable Object>> moved = RingForecast.of(change, Json.node(Json.text(Map.of(FIELD, paused))))
                .movedPausedKeys();
        if (!moved.isEmpty()) {
            Map<String, @Nullable Object> first = moved.get(0);
            hide(call, List.of(first));
            throw new HttpError(
                    409,
                    FIELD,
                    "this change may move the paused key '"
                            + (first.get("key") == null ? first.get("hex") : first.get("key"))
                            + "' of queue '" + first.get("queue") + "'"
                            + (moved.size() > 1 ? " and " + (moved.size() - 1) + " more" : "")
                            + ", and a pause does not follow its key: resume or skip the keys first, or add ?"
                            + CONSENT + "=true to the request");
        }
    }

    /** Null if the command will be refused, which then gives its own reason. */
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

    /** The path of a binding calls it the source. */
    private static String exchangeOf(Call call) {
        return call.at(call.path().containsKey("source") ? "source" : "exchange");
    }

    /** Those of the queues that this node leads, if the ring routes them there or did so before one of its last changes. */
    private Answer ownKeys(Call call) {
        VirtualHost vhost = call.visibleVhost();
        ExchangeRecord exchange = vhost.exchange(exchangeOf(call));
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        if (exchange != null && exchange.router() instanceof ConsistentHashRouter ring) {
            for (QueueRecord queue : node.broker().queues().withPausedKeys(vhost)) {
                addKeys(all, ring, queue);
            }
        }
        return Answer.of(all);
    }

    private void addKeys(List<Map<String, @Nullable Object>> all, ConsistentHashRouter ring, QueueRecord queue) {
        List<byte[]> keys;
        try {
            keys = leaders.ask(queue, (leader, loop, reply) -> leader.keys().paused(loop, reply));
        } catch (HttpError | QueueUnreachableException e) {
            return; // The queue has just moved or been deleted, which must not fail the requests about its ring.
        }
        Set<Destination> entrances = Call.await(node.broker().commands().look(unused -> RingKey.entrancesOf(queue)));
        RingState<RingMember> now = ring.state();
        List<RingState<RingMember>> earlier =
                ring.history().stream().map(entry -> entry.change().before()).toList();
        for (byte[] key : keys) {
            RingKey routed = RingKey.of(ring, queue, entrances, key);
            Set<RingMember> routes = routed.routes(now);
            if (!routes.isEmpty()
                    || earlier.stream().anyMatch(state -> !routed.routes(state).isEmpty())) {
                Map<String, @Nullable Object> map = new LinkedHashMap<>();
                map.put("key", KeyFields.text(key));
                map.put("hex", HexFormat.of().formatHex(key));
                map.put(
                        "hash",
                        routed.hash().isEmpty()
                                ? null
                                : HexFormat.of().toHexDigits(routed.hash().getAsLong()));
                map.put("queue", queue.name());
                map.put("left_behind", routes.isEmpty());
                map.put("destinations", destinations(routed, routes, now));
                all.add(map);
            }
        }
    }

    /** Where the ring sends a key now. Without its hash, these are the destinations that lead to its queue. */
    private static List<String> destinations(RingKey key, Set<RingMember> routes, RingState<RingMember> ring) {
        Stream<RingMember> members = key.hash().isEmpty()
                ? routes.stream()
                : Stream.ofNullable(ring.destinationOf(key.hash().getAsLong()));
        return members.map(member -> Documents.name(member.destination()))
                .sorted()
                .toList();
    }
}
