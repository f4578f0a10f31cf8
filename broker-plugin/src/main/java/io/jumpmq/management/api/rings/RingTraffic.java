package io.jumpmq.management.api.rings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.HotKeys;
import io.jumpmq.broker.exchange.KeySample;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.KeyTraffic;
import io.jumpmq.management.http.Json;
import io.jumpmq.ring.RingState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The messages and keys that a ring has routed, summed over all nodes. Each node counts the messages of its own
 * publishers, and reports them with {@link #part}. Not thread-safe.
 */
final class RingTraffic {
    /** The least share of the messages that a hot key has. */
    private static final double HOT = 0.01;

    private static final HexFormat HEX = HexFormat.of();

    private final List<String> unanswered = new ArrayList<>();
    private final Map<String, Long> routed = new HashMap<>();
    private long unroutable;
    private KeySample.Snapshot keys = KeySample.Snapshot.EMPTY;

    /**
     * The estimated number of recent messages of each hot key, by its hash. Summing counts instead of shares gives a busy node
     * more weight than an idle one.
     */
    private final Map<Long, Double> messagesByHash = new HashMap<>();

    private final Map<Long, byte[]> keysByHash = new HashMap<>();
    private double messages;

    /**
     * Adds up the nodes' counts. The counts of routed and unroutable messages include only the epoch of {@code state}.
     * The sampled keys and the hot keys also cover earlier epochs.
     */
    RingTraffic(List<ScatterGather.Part> parts, RingState<RingMember> state) {
        for (ScatterGather.Part part : parts) {
            Object document = part.document();
            if (document == null) {
                unanswered.add(part.from().member().name());
            } else {
                add(Json.node(Json.text(document)), state);
            }
        }
    }

    /** This node's counts. Nodes of different versions exchange this document: add fields, and change none. */
    static Map<String, Object> part(VirtualHost vhost, ConsistentHashRouter router) {
        RingState<RingMember> state = router.state();
        Map<String, Long> routed = new HashMap<>();
        long messages = 0;
        for (RingMember member : state.weights().keySet()) {
            long count = member.routed().since(state.epoch());
            if (count > 0) {
                routed.put(name(member), count);
            }
            messages += member.routed().total();
        }
        Map<String, Double> shares = new HashMap<>();
        Map<String, Long> hashes = new HashMap<>();
        for (HotKeys.HotKey hot : router.hotKeys().current().atLeast(0)) {
            shares.putIfAbsent(HEX.formatHex(hot.key()), hot.share());
            hashes.putIfAbsent(HEX.formatHex(hot.key()), hot.hash());
        }
        KeySample.Snapshot keys = router.keys().snapshot();
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("epoch", state.epoch());
        map.put("routed", routed);
        map.put("unroutable", router.unroutable().since(state.epoch()));
        map.put(RingDeadEnds.FIELD, RingDeadEnds.part(vhost, state));
        map.put("sample_bound", keys.bound());
        map.put("sample", keys.hashes());
        map.put("messages", Math.max(messages, router.hotKeys().current().sampled()));
        map.put("recent_messages", router.hotKeys().recentMessages());
        map.put("key_shares", shares);
        map.put("key_hashes", hashes);
        return map;
    }

    private static String name(RingMember member) {
        return Documents.kind(member.destination()) + ":" + Documents.name(member.destination());
    }

    private void add(JsonNode part, RingState<RingMember> state) {
        if (part.path("epoch").asLong() == state.epoch()) {
            part.path("routed")
                    .properties()
                    .forEach(count ->
                            routed.merge(count.getKey(), count.getValue().asLong(), Long::sum));
            unroutable += part.path("unroutable").asLong();
        }
        keys = keys.union(new KeySample.Snapshot(
                part.path("sample_bound").asLong(),
                part.path("sample").valueStream().mapToLong(JsonNode::asLong).toArray()));
        // Release 1.1.0 reports only its total.
        double weight =
                part.path("recent_messages").asDouble(part.path("messages").asDouble());
        messages += weight;
        for (Map.Entry<String, JsonNode> share : part.path("key_shares").properties()) {
            byte[] key = HEX.parseHex(share.getKey());
            long hash = part.path("key_hashes")
                    .path(share.getKey())
                    .asLong(state.algorithm().hash(key));
            keysByHash.put(hash, key);
            messagesByHash.merge(hash, share.getValue().asDouble() * weight, Double::sum);
        }
    }

    /** The hot keys have the destinations that this state of the ring gives them. */
    KeyTraffic document(RingState<RingMember> state) {
        List<KeyTraffic.HotKey> hotKeys = hotKeys().stream()
                .map(hot -> {
                    Optional<DestinationName> to =
                            Optional.ofNullable(state.destinationOf(hot.hash())).map(RingDocuments::name);
                    return new KeyTraffic.HotKey(
                            new String(hot.key(), UTF_8),
                            HEX.toHexDigits(hot.hash()),
                            hot.share(),
                            to.map(DestinationName::destination),
                            to.map(DestinationName::destinationType));
                })
                .toList();
        return new KeyTraffic(List.copyOf(unanswered), keys.distinct(), hotKeys);
    }

    long routed(RingMember member) {
        return routed.getOrDefault(name(member), 0L);
    }

    long unroutable() {
        return unroutable;
    }

    KeySample.Snapshot keys() {
        return keys;
    }

    /** The hottest first. */
    List<HotKeys.HotKey> hotKeys() {
        return keysByHash.entrySet().stream()
                .map(key -> new HotKeys.HotKey(
                        key.getValue(), key.getKey(), messagesByHash.getOrDefault(key.getKey(), 0.0) / messages))
                .filter(key -> key.share() >= HOT)
                .sorted(Comparator.comparingDouble(HotKeys.HotKey::share).reversed())
                .toList();
    }
}
