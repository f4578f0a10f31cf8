package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.FanoutExchange;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.plugin.Destination;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers which queues belong to each ring of a virtual host. Every rule and report about a ring's queues starts here, and
 * selects by the queue's {@link Role} if it applies only to some. An instance serves one request or one review, on any thread.
 */
public final class RingTopology {
    /** Why a queue belongs to a ring. If several reasons hold, the first one counts. */
    public enum Role {
        BOUND,
        /** It has left the ring, but its keys still pass through it. */
        RETIRING,
        RETIRED,
        /** It has left an ordered ring, which still waits for its older messages. */
        UNBOUND,
        /** It gets every message of a destination, through fanout exchanges. */
        BEHIND_FANOUT,
        /** It may get some messages of a destination, through other exchanges or as their alternate. */
        BEHIND_EXCHANGE;

        /** Whether the ring may still route new messages to such a queue. */
        public boolean getsMessages() {
            return this != RETIRED && this != UNBOUND;
        }
    }

    private final VirtualHost vhost;
    private final Map<String, List<RingWait>> awaited;

    public RingTopology(VirtualHost vhost) {
        this.vhost = vhost;
        this.awaited = vhost.ringWaits().all().stream()
                .filter(RingWait::isAwaited)
                .collect(Collectors.groupingBy(RingWait::exchange));
    }

    /** The rings, in the order of their names. */
    public List<ExchangeRecord> rings() {
        return vhost.exchanges().stream()
                .filter(ExchangeRecord::hasRing)
                .sorted(Comparator.comparing(ExchangeRecord::name))
                .toList();
    }

    /** The queues that are or were destinations of the ring itself. */
    public Map<QueueRecord, Role> directQueues(ExchangeRecord ring) {
        Map<QueueRecord, Role> queues = new LinkedHashMap<>();
        destinations(ring, QueueRecord.class).forEach(queue -> queues.put(queue, Role.BOUND));
        for (Retirement retirement : vhost.retirements().allOf(ring.name())) {
            QueueRecord queue = vhost.queue(retirement.queue());
            if (queue != null) {
                queues.putIfAbsent(queue, role(retirement));
            }
        }
        for (RingWait wait : awaited.getOrDefault(ring.name(), List.of())) {
            QueueRecord queue = vhost.ringWaits().queue(wait.queueId());
            if (queue != null) {
                queues.putIfAbsent(queue, awaitedRole(vhost, queue));
            }
        }
        return queues;
    }

    /** The inverse of {@link #directQueues}: the rings that have this queue among those. It reads no other queue. */
    public static Map<ExchangeRecord, Role> directRings(VirtualHost vhost, QueueRecord queue) {
        Map<ExchangeRecord, Role> rings = new LinkedHashMap<>();
        synchronized (queue.incoming) {
            queue.incoming.forEach(binding -> addRing(rings, binding.source(), Role.BOUND));
        }
        Retirement retirement = vhost.retirements().lastOf(queue);
        if (retirement != null) {
            addRing(rings, vhost.exchange(retirement.exchange()), role(retirement));
        }
        for (RingWait wait : vhost.ringWaits().ofQueue(queue.id())) {
            if (wait.isAwaited()) {
                addRing(rings, vhost.exchange(wait.exchange()), awaitedRole(vhost, queue));
            }
        }
        return rings;
    }

    private static void addRing(Map<ExchangeRecord, Role> rings, @Nullable ExchangeRecord exchange, Role role) {
        if (exchange != null && exchange.hasRing()) {
            rings.putIfAbsent(exchange, role);
        }
    }

    private static Role role(Retirement retirement) {
        return retirement.isFinished() ? Role.RETIRED : Role.RETIRING;
    }

    private static Role awaitedRole(VirtualHost vhost, QueueRecord queue) {
        return vhost.retirements().of(queue) == null ? Role.UNBOUND : Role.RETIRING;
    }

    /**
     * All queues of a ring.
     *
     * @param bindings see {@link #queuesBehind}
     */
    public Map<QueueRecord, Role> queues(ExchangeRecord ring, Function<ExchangeRecord, List<Destination>> bindings) {
        Map<QueueRecord, Role> queues = directQueues(ring);
        List<ExchangeRecord> exchanges = exchanges(ring);
        queuesBehindFanouts(exchanges).forEach(queue -> queues.putIfAbsent(queue, Role.BEHIND_FANOUT));
        queuesBehind(exchanges, bindings).forEach(queue -> queues.putIfAbsent(queue, Role.BEHIND_EXCHANGE));
        return queues;
    }

    /**
     * The ring of each queue that has another role than {@link Role#BEHIND_EXCHANGE}. Of several rings, it is the first by
     * name. A fanout exchange is read only once, however many rings share it.
     */
    public Map<QueueRecord, ExchangeRecord> firstRings() {
        Map<QueueRecord, ExchangeRecord> rings = new HashMap<>();
        Set<ExchangeRecord> passed = new HashSet<>();
        for (ExchangeRecord ring : rings()) {
            directQueues(ring).keySet().forEach(queue -> rings.putIfAbsent(queue, ring));
            walk(exchanges(ring), passed, RingTopology::ofFanout).forEach(queue -> rings.putIfAbsent(queue, ring));
        }
        return rings;
    }

    /**
     * The queues that a change in a ring's history has unbound, each with the last ring that it has left. They may still have
     * that ring's messages. A queue that has any binding serves another purpose, and one that is
     * exclusive ends with its connection, so both are left out.
     */
    public Map<QueueRecord, ExchangeRecord> formerRings() {
        Map<QueueRecord, ExchangeRecord> rings = new HashMap<>();
        Map<QueueRecord, Long> leftAtMillis = new HashMap<>();
        for (ExchangeRecord ring : rings()) {
            for (RingHistory.Departure departure : ((ConsistentHashRouter) ring.router()).departures()) {
                if (departure.member().destination() instanceof QueueRecord queue
                        && mayHaveFormerRing(queue)
                        && departure.atMillis() > leftAtMillis.getOrDefault(queue, Long.MIN_VALUE)) {
                    leftAtMillis.put(queue, departure.atMillis());
                    rings.put(queue, ring);
                }
            }
        }
        return rings;
    }

    /** Whether {@link #formerRings} can include this queue. */
    public static boolean mayHaveFormerRing(QueueRecord queue) {
        return !queue.isDeleted() && !queue.isExclusive() && queue.incoming.isEmpty();
    }

    /** The names of the exchanges whose messages can reach a ring: its own, and those that lead to it by bindings or as their alternate. */
    public Set<String> entrances(ExchangeRecord ring) {
        Map<String, List<ExchangeRecord>> byAlternate = new HashMap<>();
        for (ExchangeRecord exchange : vhost.exchanges()) {
            String alternate = exchange.alternate();
            if (alternate != null) {
                byAlternate
                        .computeIfAbsent(alternate, unused -> new ArrayList<>())
                        .add(exchange);
            }
        }
        Set<String> names = new HashSet<>();
        Deque<ExchangeRecord> pending = new ArrayDeque<>(List.of(ring));
        while (!pending.isEmpty()) {
            ExchangeRecord exchange = pending.remove();
            if (names.add(exchange.name())) {
                exchange.incoming.forEach(binding -> pending.add(binding.source()));
                pending.addAll(byAlternate.getOrDefault(exchange.name(), List.of()));
            }
        }
        return names;
    }

    /** Whether an ordered ring waits for any queue's older messages. */
    public boolean isWaiting(ExchangeRecord ring) {
        return awaited.containsKey(ring.name());
    }

    /**
     * For each exchange that {@linkplain ExchangeRecord#spreadsConsumers spreads its consumers}, the weights of its classic and quorum
     * queues. Each binding of a modulus exchange has the weight 1. A queue behind exchanges has the weight of the destinations that
     * lead to it. A queue that has left the ring has none. A queue of several such exchanges counts for one: the first by name to
     * which it is bound, or else the first by name. Only the catalog's loop may call this.
     */
    public Map<ExchangeRecord, Map<QueueRecord, Integer>> spreadQueues() {
        Map<ExchangeRecord, Map<QueueRecord, Integer>> byRing = new LinkedHashMap<>();
        Map<QueueRecord, ExchangeRecord> ringOf = new HashMap<>();
        for (ExchangeRecord ring : spreading()) {
            byRing.put(ring, weights(ring));
            boundQueues(ring).forEach(queue -> ringOf.putIfAbsent(queue, ring));
        }
        byRing.forEach((ring, weights) -> weights.keySet()
                .removeIf(queue -> queue.isElastic() || !ring.equals(ringOf.computeIfAbsent(queue, unused -> ring))));
        return byRing;
    }

    /** The queues that have left a ring which spreads its consumers, and may still have its messages. */
    public Set<QueueRecord> queuesLeavingSpreadRings() {
        Set<QueueRecord> queues = new LinkedHashSet<>();
        for (ExchangeRecord ring : rings()) {
            if (ring.spreadsConsumers()) {
                directQueues(ring).entrySet().stream()
                        .filter(queue -> queue.getValue() != Role.BOUND)
                        .forEach(queue -> queues.add(queue.getKey()));
            }
        }
        formerRings().entrySet().stream()
                .filter(former -> former.getValue().spreadsConsumers())
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparing(QueueRecord::name))
                .forEach(queues::add);
        return queues;
    }

    private List<ExchangeRecord> spreading() {
        return vhost.exchanges().stream()
                .filter(ExchangeRecord::spreadsConsumers)
                .sorted(Comparator.comparing(ExchangeRecord::name))
                .toList();
    }

    /** The queues to which a ring or a modulus exchange routes directly. Only the catalog's loop may call this. */
    public static Stream<QueueRecord> boundQueues(ExchangeRecord exchange) {
        return weightsOfDestinations(exchange).keySet().stream()
                .filter(QueueRecord.class::isInstance)
                .map(QueueRecord.class::cast);
    }

    private static Map<Destination, Integer> weightsOfDestinations(ExchangeRecord exchange) {
        Map<Destination, Integer> weights = new LinkedHashMap<>();
        if (exchange.router() instanceof ConsistentHashRouter ring) {
            ring.weights().forEach((member, weight) -> weights.put(member.destination(), weight));
        } else {
            boundTo(exchange).forEach(destination -> weights.merge(destination, 1, Integer::sum));
        }
        return weights;
    }

    private Map<QueueRecord, Integer> weights(ExchangeRecord ring) {
        Map<QueueRecord, Integer> weights = new LinkedHashMap<>();
        weightsOfDestinations(ring).forEach((destination, weight) -> {
            if (destination instanceof ExchangeRecord exchange) {
                queuesBehind(List.of(exchange), RingTopology::boundTo)
                        .forEach(queue -> weights.merge(queue, weight, Integer::sum));
            } else if (destination instanceof QueueRecord queue) {
                weights.merge(queue, weight, Integer::sum);
            }
        });
        return weights;
    }

    /** The queues that these members of a ring are, or can route to. Only the catalog's loop may call this. */
    public Set<QueueRecord> queuesOf(Collection<RingMember> members) {
        List<Destination> destinations =
                members.stream().map(RingMember::destination).toList();
        return walk(destinations, new HashSet<>(), exchange -> next(exchange, RingTopology::boundTo));
    }

    private static List<Destination> boundTo(ExchangeRecord exchange) {
        return exchange.bindings.stream().map(BindingRecord::destination).toList();
    }

    /** The destinations of a ring that are exchanges. */
    public static List<ExchangeRecord> exchanges(ExchangeRecord ring) {
        return destinations(ring, ExchangeRecord.class).toList();
    }

    /** The queues that get every message of one of these exchanges, because only fanout exchanges lie between them. */
    public static Set<QueueRecord> queuesBehindFanouts(Collection<ExchangeRecord> exchanges) {
        return walk(exchanges, new HashSet<>(), RingTopology::ofFanout);
    }

    /**
     * The queues that these exchanges can route to, directly or through other exchanges, alternate ones included.
     *
     * @param bindings gives an exchange's bound destinations, which only the catalog's loop may read. Fanout exchanges and
     *     rings do not need it
     */
    public Set<QueueRecord> queuesBehind(
            Collection<ExchangeRecord> exchanges, Function<ExchangeRecord, List<Destination>> bindings) {
        return walk(exchanges, new HashSet<>(), exchange -> next(exchange, bindings));
    }

    private List<Destination> next(ExchangeRecord exchange, Function<ExchangeRecord, List<Destination>> bindings) {
        List<Destination> next = new ArrayList<>();
        if (exchange.hasRing()) {
            next.addAll(exchanges(exchange));
            directQueues(exchange).entrySet().stream()
                    .filter(queue -> queue.getValue().getsMessages())
                    .forEach(queue -> next.add(queue.getKey()));
        } else {
            next.addAll(FanoutExchange.isFanout(exchange.router()) ? ofFanout(exchange) : bindings.apply(exchange));
        }
        Optional.ofNullable(exchange.alternate()).map(vhost::exchange).ifPresent(next::add);
        return next;
    }

    private static List<Destination> ofFanout(ExchangeRecord exchange) {
        List<Destination> destinations = new ArrayList<>();
        FanoutExchange.forEachDestination(exchange.router(), destinations::add);
        return destinations;
    }

    private static Set<QueueRecord> walk(
            Collection<? extends Destination> from,
            Set<ExchangeRecord> passed,
            Function<ExchangeRecord, List<Destination>> next) {
        Set<QueueRecord> queues = new LinkedHashSet<>();
        Deque<Destination> pending = new ArrayDeque<>(from);
        while (!pending.isEmpty()) {
            Destination destination = pending.remove();
            if (destination instanceof QueueRecord queue) {
                queues.add(queue);
            } else if (destination instanceof ExchangeRecord exchange && passed.add(exchange)) {
                pending.addAll(next.apply(exchange));
            }
        }
        return queues;
    }

    private static <D extends Destination> Stream<D> destinations(ExchangeRecord ring, Class<D> type) {
        return ((ConsistentHashRouter) ring.router())
                .weights().keySet().stream()
                        .map(RingMember::destination)
                        .filter(type::isInstance)
                        .map(type::cast);
    }
}
