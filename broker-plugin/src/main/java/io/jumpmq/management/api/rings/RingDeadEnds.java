package io.jumpmq.management.api.rings;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.DeadEnd;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.message.Message;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.http.Json;
import io.jumpmq.ring.RingState;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The {@link DeadEnd}s of a ring's destinations, summed over all nodes and routers. Each reports its own in the field {@link #FIELD} of
 * its {@link RingTraffic#part}. Not thread-safe.
 */
final class RingDeadEnds {
    static final String FIELD = "dead_ends";

    /** The kind of the ring's warning, and of its worst problem. */
    static final String KIND = ProblemKind.UNROUTABLE.text();

    private static final String SINCE_EPOCH = "since_epoch";
    private static final String TOTAL = "total";

    /** The routing key of a recent message that would still reach no queue. */
    private static final String KEY = "routing_key";

    private final RingState<RingMember> state;
    private final List<String> uncounted = new ArrayList<>();

    // By the name of the destination exchange.
    private final Map<String, Long> sinceEpoch = new HashMap<>();
    private final Map<String, Long> totals = new HashMap<>();
    private final Map<String, String> keys = new HashMap<>();

    RingDeadEnds(List<ScatterGather.Part> parts, RingState<RingMember> state) {
        this.state = state;
        if (state.weights().keySet().stream()
                .anyMatch(member -> !member.destination().isQueue())) {
            parts.forEach(this::add);
        }
    }

    /** This node's dead ends, by the names of their exchanges. */
    static Map<String, Object> part(VirtualHost vhost, RingState<RingMember> state) {
        Map<String, Object> all = new HashMap<>();
        for (RingMember member : state.weights().keySet()) {
            DeadEnd deadEnd = member.deadEnd();
            if (deadEnd != null && member.destination() instanceof ExchangeRecord exchange) {
                Map<String, Object> one = new HashMap<>();
                one.put(SINCE_EPOCH, deadEnd.unroutable().since(state.epoch()));
                one.put(TOTAL, deadEnd.unroutable().total());
                stillUnroutable(vhost, member).ifPresent(recent -> one.put(KEY, recent.routingKeyText()));
                all.put(exchange.name(), one);
            }
        }
        return all;
    }

    /** Whether a recent message that this node has routed through a ring would still reach no queue behind it. */
    static boolean hasAnyHere(VirtualHost vhost, ExchangeRecord ring) {
        return ring.router() instanceof ConsistentHashRouter router
                && router.state().weights().keySet().stream()
                        .anyMatch(member -> stillUnroutable(vhost, member).isPresent());
    }

    private static Optional<Message> stillUnroutable(VirtualHost vhost, RingMember member) {
        DeadEnd deadEnd = member.deadEnd();
        Message recent = deadEnd == null ? null : deadEnd.recentMessage();
        if (recent == null || !(member.destination() instanceof ExchangeRecord exchange)) {
            return Optional.empty();
        }
        return reachesNoQueue(vhost, exchange, recent) ? Optional.of(recent) : Optional.empty();
    }

    static boolean reachesNoQueue(VirtualHost vhost, ExchangeRecord from, Message message) {
        Routing routing = Routing.uncounted();
        vhost.routeDue(from, message, routing);
        return routing.queues().size() == 0;
    }

    private void add(ScatterGather.Part part) {
        Map<String, ?> document = Listing.map(part.document());
        Object reported = document.get(FIELD);
        if (reported == null) {
            uncounted.add(part.from().member().name());
            return;
        }
        boolean isSameEpoch = document.get("epoch") instanceof Number epoch && epoch.longValue() == state.epoch();
        for (Map.Entry<String, JsonNode> entry : Json.node(Json.text(reported)).properties()) {
            JsonNode one = entry.getValue();
            sinceEpoch.merge(entry.getKey(), isSameEpoch ? one.path(SINCE_EPOCH).asLong() : 0, Long::sum);
            totals.merge(entry.getKey(), one.path(TOTAL).asLong(), Long::sum);
            if (one.has(KEY)) {
                keys.putIfAbsent(entry.getKey(), one.path(KEY).asText());
            }
        }
    }

    /** The nodes and routers that are silent. None for a ring that has only queues. */
    List<String> uncounted() {
        return List.copyOf(uncounted);
    }

    /** A destination's messages that have reached no queue in the ring's current epoch. */
    long unroutable(RingMember member) {
        return member.destination().isQueue()
                ? 0
                : sinceEpoch.getOrDefault(member.destination().name(), 0L);
    }

    boolean hasAny() {
        return state.weights().keySet().stream().anyMatch(this::isDeadEnd);
    }

    /** Whether a recent message of this destination would still reach no queue. */
    boolean isDeadEnd(RingMember member) {
        return !member.destination().isQueue()
                && keys.containsKey(member.destination().name());
    }

    /** @param showsKeys whether the user may read the ring's messages, of which a routing key is a part */
    Stream<Warning> warnings(boolean showsKeys) {
        return state.weights().keySet().stream()
                .filter(this::isDeadEnd)
                .map(member -> warning(member.destination().name(), showsKeys));
    }

    private Warning warning(String exchange, boolean showsKey) {
        return new Warning(
                KIND,
                "the destination exchange '" + exchange + "' has led "
                        + Amounts.counted(totals.getOrDefault(exchange, 0L), "message")
                        + " to no queue"
                        + (showsKey ? ", such as one with the routing key '" + keys.get(exchange) + "'" : "")
                        + ". The ring drops such messages, and the publisher gets them back only if they are mandatory and"
                        + " reach no other queue. Bind a queue that takes them to that exchange, or unbind the exchange"
                        + " from the ring");
    }
}
