package io.jumpmq.management.api.rings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.RingKey;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.http.Json;
import io.jumpmq.ring.RingChange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates what a ring change does to the ring's traffic. It works on the ring's JSON status document and not on the
 * broker's objects, so that the command line can use it too, even for queues that do not exist yet.
 *
 * @param <D> how the change identifies a destination
 */
public final class RingForecast<D> {
    /** The field of a wait that names the queues which lose keys, and have a backlog and no consumer. */
    static final String WITHOUT_CONSUMERS = "without_consumers";

    private static final int MAX_PAUSED_KEYS = 100;

    private final RingChange<D> change;
    private final JsonNode status;
    private final Function<D, String> names;
    private final Function<D, JsonNode> destinations;
    private final Set<D> retiring;

    /**
     * Creates a forecast for a change that retires no queue.
     *
     * @param destinations gives a destination's document, or a missing JSON node if it does not exist
     */
    public RingForecast(
            RingChange<D> change, JsonNode status, Function<D, String> names, Function<D, JsonNode> destinations) {
        this(change, status, names, destinations, Set.of());
    }

    /**
     * Creates a forecast for a change that may retire queues.
     *
     * @param retiring the queues whose backlogs move with their keys
     */
    public RingForecast(
            RingChange<D> change,
            JsonNode status,
            Function<D, String> names,
            Function<D, JsonNode> destinations,
            Set<D> retiring) {
        this.retiring = retiring;
        this.change = change;
        this.status = status;
        this.names = names;
        this.destinations = destinations;
    }

    static RingForecast<RingMember> of(RingChange<RingMember> change, JsonNode status) {
        Map<List<String>, JsonNode> listed = new HashMap<>();
        status.path("destinations")
                .forEach(one -> listed.put(
                        List.of(
                                one.path("destination_type").asText(),
                                one.path("destination").asText()),
                        one));
        return new RingForecast<>(
                change,
                status,
                member -> Documents.name(member.destination()),
                member -> listed.computeIfAbsent(
                        List.of(Documents.kind(member.destination()), Documents.name(member.destination())),
                        unused -> Json.node(Json.text(RingDocuments.destination(member)))));
    }

    /**
     * The forecast as JSON fields, for the preview of a change. To estimate the share of messages that move, it looks
     * up each hot key's old and new destination. For the other messages it assumes the share of keys that move.
     */
    public Map<String, @Nullable Object> document() {
        return document(List.of());
    }

    /** As {@link #document()}, with further warnings that only the broker's objects reveal. */
    Map<String, @Nullable Object> document(List<RingWarnings.Warning> further) {
        List<Map<String, @Nullable Object>> movedKeys = new ArrayList<>();
        double moved = 0;
        double others = 1;
        boolean isKnown = status.path("distinct_keys").asLong() > 0;
        for (JsonNode hot : status.path("hot_keys")) {
            if (hot.path("hash").isNull()) { // The key is hidden from this user, so its move is unknown.
                isKnown = false;
                continue;
            }
            double share = hot.path("share").asDouble();
            D from = change.before().destinationOf(hash(hot));
            D to = change.after().destinationOf(hash(hot));
            others -= share;
            if (!Objects.equals(from, to)) {
                moved += share;
                Map<String, @Nullable Object> key = new LinkedHashMap<>();
                key.put("key", hot.path("key").asText());
                key.put("share", share);
                key.put("from", from == null ? null : names.apply(from));
                key.put("to", to == null ? null : names.apply(to));
                movedKeys.add(key);
            }
        }
        moved += Math.max(0, others) * change.movement().total();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("moved_message_share", isKnown ? Math.min(1, moved) : null);
        map.put("moved_hot_keys", movedKeys);
        List<Map<String, @Nullable Object>> paused = movedPausedKeys();
        map.put("moved_paused_keys", paused.stream().limit(MAX_PAUSED_KEYS).toList());
        map.put(
                "moved_paused_keys_omitted",
                Math.max(0, paused.size() - MAX_PAUSED_KEYS)
                        + status.path("paused_keys_omitted").asInt());
        map.put("moved_long_delays", movedLongDelays());
        map.put("wait", status.path("ordered").asBoolean() ? longestWait() : null);
        map.put(
                "unanswered_nodes",
                status.path("unanswered_nodes")
                        .valueStream()
                        .map(JsonNode::asText)
                        .toList());
        List<RingWarnings.Warning> warnings = new RingWarnings<>(change, names)
                .ofExchange(destinations, retiring, status.path("ordered").asBoolean());
        map.put("warnings", Stream.concat(warnings.stream(), further.stream()).toList());
        return map;
    }

    /**
     * The paused keys that the change moves away from their queues. A key whose hash is unknown is listed as uncertain
     * if its queue loses any keys.
     */
    List<Map<String, @Nullable Object>> movedPausedKeys() {
        List<Map<String, @Nullable Object>> moved = new ArrayList<>();
        // Caches whether a paused key with an unknown hash may move. That depends only on which of the ring's
        // destinations lead to the key's queue, and is expensive to compute: it examines every pair of destinations
        // between which keys move.
        Map<JsonNode, Boolean> withoutHash = new HashMap<>();
        for (JsonNode paused : status.path(RingPauses.FIELD)) {
            boolean isCertain = paused.hasNonNull("hash");
            D to = isCertain ? change.after().destinationOf(hash(paused)) : null;
            boolean moves = isCertain
                    ? mayLeave(OptionalLong.of(hash(paused)), paused.path("destinations"))
                    : withoutHash.computeIfAbsent(
                            paused.path("destinations"), routes -> mayLeave(OptionalLong.empty(), routes));
            if (moves && !paused.path("left_behind").asBoolean()) {
                Map<String, @Nullable Object> key = new LinkedHashMap<>();
                key.put("key", paused.path("key").textValue());
                key.put("hex", paused.path("hex").textValue());
                key.put("queue", paused.path("queue").asText());
                key.put("certain", isCertain);
                key.put("to", to == null ? null : names.apply(to));
                moved.add(key);
            }
        }
        return moved;
    }

    /**
     * The {@link RingDelays} whose keys the change moves, so that they lose their order. One whose hash is unknown is listed
     * as uncertain if its queue loses any keys. A retiring queue's are left out, because its retirement waits for them.
     */
    private List<Map<String, @Nullable Object>> movedLongDelays() {
        Map<String, D> losing = new HashMap<>();
        for (D one : RingWarnings.losing(change)) {
            JsonNode destination = destinations.apply(one);
            if (!retiring.contains(one)
                    && destination.path("destination_type").asText().equals("queue")) {
                losing.put(destination.path("destination").asText(), one);
            }
        }
        List<Map<String, @Nullable Object>> moved = new ArrayList<>();
        for (JsonNode delay : status.path(RingDelays.FIELD)) {
            D queue = losing.get(delay.path("queue").asText());
            boolean isCertain = delay.hasNonNull("hash");
            if (queue != null
                    && (!isCertain || RingKey.mayLeave(OptionalLong.of(hash(delay)), queue::equals, change))) {
                Map<String, @Nullable Object> map = new LinkedHashMap<>();
                Stream.of("queue", "scope", "key", "hex")
                        .forEach(field -> map.put(field, delay.path(field).textValue()));
                map.put("milliseconds", delay.path("milliseconds").numberValue());
                map.put("certain", isCertain);
                moved.add(map);
            }
        }
        return moved;
    }

    private boolean mayLeave(OptionalLong hash, JsonNode routes) {
        Set<JsonNode> routeNames = routes.valueStream().collect(Collectors.toSet());
        return RingKey.mayLeave(
                hash,
                destination ->
                        routeNames.contains(destinations.apply(destination).path("destination")),
                change);
    }

    /** The documents of the queues for which an ordered ring would wait. */
    private Stream<JsonNode> awaited() {
        return RingWarnings.losing(change).stream()
                .filter(queue -> !retiring.contains(queue))
                .map(destinations)
                .filter(queue -> queue.path("destination_type").asText().equals("queue"));
    }

    /** The queue that loses keys and needs longest to settle its backlog; null if no key moves between queues. */
    private @Nullable Map<String, @Nullable Object> longestWait() {
        return awaited()
                .max(Comparator.<JsonNode>comparingDouble(RingForecast::secondsToSettle)
                        .thenComparingLong(queue -> queue.path("messages").asLong()))
                .map(this::waitFor)
                .orElse(null);
    }

    private Map<String, @Nullable Object> waitFor(JsonNode queue) {
        double seconds = secondsToSettle(queue);
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("queue", queue.path("destination").asText());
        map.put("messages", queue.path("messages").numberValue());
        map.put("seconds", Double.isFinite(seconds) ? seconds : null);
        map.put("timeout", status.path("ordered_timeout").asLong());
        map.put(
                WITHOUT_CONSUMERS,
                awaited()
                        .filter(one -> one.path("consumers").asInt(-1) == 0
                                && one.path("messages").asLong() > 0)
                        .map(one -> one.path("destination").asText())
                        .toList());
        return map;
    }

    /**
     * Estimates how long a queue needs to settle its backlog. The result is infinite for a queue that is down, or that
     * has a backlog and settles nothing.
     */
    private static double secondsToSettle(JsonNode queue) {
        double messages = queue.path("messages").asDouble(Double.POSITIVE_INFINITY);
        return messages == 0 ? 0 : messages / queue.path("settle_rate").asDouble();
    }

    /** A hot key's hash. A broker of an earlier release reports only the key's text, which is then hashed here. */
    private long hash(JsonNode hot) {
        return hot.has("hash")
                ? HexFormat.fromHexDigitsToLong(hot.path("hash").asText())
                : change.before().algorithm().hash(hot.path("key").asText().getBytes(UTF_8));
    }
}
