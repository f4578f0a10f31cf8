package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.FirstItems;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.RingQueue;
import io.jumpmq.management.node.RingQueueLookup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The whole cluster's {@linkplain RingQueue#mayBeUnserved ring queues that have messages and no consumer}. As for {@code
 * x-retire-after}, such a queue is <i>abandoned</i> only while another queue of its ring has a consumer.
 */
public final class UnservedQueues {
    public static final String PART = "unserved ring queues";

    /** The query parameter that limits each node's part to that many queues, the most serious ones. */
    public static final String LIMIT = "limit";

    /** The {@link Problem#ORDER} of the queues' rows. Their severity rises with their age. */
    private static final Comparator<RingQueue> MOST_SERIOUS_FIRST = Comparator.comparingLong(
                    (RingQueue one) -> -one.unusedMillis())
            .thenComparing(one -> one.queue().name());

    /** The most abandoned queues that a ring's document lists. */
    private static final int MAX_LISTED = 100;

    /** What the operator can do depends on the state. */
    enum State {
        ABANDONED,
        /** The queue has left the ring, and has received messages since. */
        RETIRED,
        /** The queue has left the ring without a retirement, and has kept its messages. */
        UNBOUND,
        /** The queue's leader has just started, so its consumer may still be reconnecting. */
        NEW_LEADER,
        /** No queue of the ring has a consumer. */
        RING_UNSERVED,
        /** No queue of the ring is known to have a consumer, but a node has not reported its queues. */
        RING_UNKNOWN
    }

    public record Queue(
            String vhost,
            String exchange,
            String name,
            State state,
            long messages,
            long millis,
            boolean isExpiryDeferred,
            boolean lacksExpectedWait) {}

    private final List<Queue> all = new ArrayList<>();
    private final Map<List<String>, List<Queue>> abandonedByRing;
    private final Map<List<String>, Queue> byName = new HashMap<>();
    private final long omitted;

    /** Merges the nodes' parts. */
    public UnservedQueues(List<ScatterGather.Part> parts) {
        Set<List<String>> served = new HashSet<>();
        items(parts, "served").forEach(ring -> served.add(ringOf(ring)));
        State otherwise =
                parts.stream().allMatch(part -> part.document() != null) ? State.RING_UNSERVED : State.RING_UNKNOWN;
        for (Map<String, @Nullable Object> queue : items(parts, "queues")) {
            List<String> ring = ringOf(queue);
            all.add(new Queue(
                    ring.get(0),
                    ring.get(1),
                    String.valueOf(queue.get("queue")),
                    state(queue, served.contains(ring) ? State.ABANDONED : otherwise),
                    Listing.number(queue, "messages"),
                    Listing.number(queue, "milliseconds"),
                    Boolean.TRUE.equals(queue.get("expiry_deferred")),
                    Boolean.TRUE.equals(queue.get("lacks_expected_wait"))));
        }
        omitted = parts.stream()
                .mapToLong(part -> Listing.number(Listing.map(part.document()), "omitted"))
                .sum();
        all.sort(Comparator.comparing(Queue::name));
        all.forEach(queue -> byName.put(List.of(queue.vhost, queue.name), queue));
        abandonedByRing = all.stream()
                .filter(queue -> queue.state == State.ABANDONED)
                .collect(Collectors.groupingBy(queue -> List.of(queue.vhost, queue.exchange)));
    }

    /** Asks all nodes about the request's virtual hosts, or only about the queue in its path. A silent node delays that by a second. */
    public static UnservedQueues gather(ScatterGather gathering, Call call) {
        return new UnservedQueues(
                gathering.promptly(call.withoutQuery(), List.of(PART)).apply(PART));
    }

    private static State state(Map<String, @Nullable Object> queue, State ifBound) {
        if (Boolean.TRUE.equals(queue.get("new_leader"))) {
            return State.NEW_LEADER;
        }
        return switch (RingQueue.Membership.valueOf(String.valueOf(queue.get("membership")))) {
            case BOUND -> ifBound;
            case RETIRED -> State.RETIRED;
            case UNBOUND -> State.UNBOUND;
        };
    }

    private static List<Map<String, @Nullable Object>> items(List<ScatterGather.Part> parts, String field) {
        return parts.stream()
                .flatMap(part -> Listing.maps(Listing.map(part.document()).get(field)).stream())
                .toList();
    }

    private static List<String> ringOf(Map<String, @Nullable Object> item) {
        return List.of(String.valueOf(item.get("vhost")), String.valueOf(item.get("exchange")));
    }

    /** This node's part: its unserved queues, and the rings for which it leads a queue with a consumer. */
    public static Answer part(Node node, Call call) {
        RingQueueLookup lookup = new RingQueueLookup(node);
        if (!call.path().containsKey("name")) {
            List<VirtualHost> vhosts =
                    call.path().containsKey("vhost") ? List.of(call.visibleVhost()) : call.visibleVhosts();
            return part(
                    node,
                    call,
                    lookup.withBacklog(vhosts).toList(),
                    vhosts.stream().flatMap(vhost -> vhost.exchanges().stream()).filter(ExchangeRecord::hasRing));
        }
        QueueRecord queue = call.visibleVhost().queue(call.at("name"));
        return queue == null
                ? part(node, call, List.of(), Stream.of())
                : part(node, call, lookup.of(queue), lookup.ringsOf(queue).stream());
    }

    private static Answer part(Node node, Call call, List<RingQueue> own, Stream<ExchangeRecord> rings) {
        FirstItems<RingQueue> unserved =
                new FirstItems<>((int) call.number(LIMIT, Integer.MAX_VALUE, 1, Integer.MAX_VALUE), MOST_SERIOUS_FIRST);
        own.stream().filter(RingQueue::mayBeUnserved).forEach(unserved::add);
        return Answer.of(Map.of(
                "served",
                rings.filter(ring -> RingQueue.served(node, ring).findAny().isPresent())
                        .map(ring -> Map.of("vhost", ring.vhost(), "exchange", ring.name()))
                        .toList(),
                "queues",
                unserved.sorted().stream().map(one -> document(node, one)).toList(),
                "omitted",
                unserved.omitted()));
    }

    private static Map<String, Object> document(Node node, RingQueue one) {
        VirtualHost vhost = node.broker().catalog().vhost(one.ring().vhost());
        return Map.of(
                "vhost", one.ring().vhost(),
                "exchange", one.ring().name(),
                "queue", one.queue().name(),
                "membership", one.membership().name(),
                "new_leader", !one.isUnserved(),
                "messages", one.figures().ready(),
                "expiry_deferred", vhost != null && vhost.defersExpiry(one.queue()),
                "lacks_expected_wait", !WaitAdvice.isStated(one.queue()),
                "milliseconds", one.unusedMillis());
    }

    public List<Queue> all() {
        return all;
    }

    /** A queue by its name. If it is on several rings, this is its state on the last one. */
    Optional<Queue> named(String vhost, String name) {
        return Optional.ofNullable(byName.get(List.of(vhost, name)));
    }

    /** The number of queues that the nodes have left out because of the {@link #LIMIT}. */
    public long omitted() {
        return omitted;
    }

    /** The first of a ring's abandoned queues, for its document. */
    public List<Queue> abandoned(ExchangeRecord ring) {
        return abandonedByRing.getOrDefault(List.of(ring.vhost(), ring.name()), List.of()).stream()
                .limit(MAX_LISTED)
                .toList();
    }

    /** The command that moves a queue's messages to the ring's other queues. */
    public static NextCommand retirement(Queue queue) {
        return new NextCommand("ring drain", queue.vhost, queue.exchange, queue.name)
                .with("--move")
                .needing(Needs.RETIREMENT);
    }
}
