package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished {@linkplain Drain drains} of a virtual host, the oldest first. The catalog's loop changes them; any
 * thread reads. A drain is added before its queues get its {@linkplain QueueRecord#epoch epoch}, so a thread that has
 * read a queue's epoch sees all drains up to it.
 */
public final class Drains {
    public static final Comparator<Drain> OLDEST_FIRST = (a, b) ->
            a.epoch() == b.epoch() ? Long.compare(a.queueId(), b.queueId()) : Long.compare(a.epoch(), b.epoch());

    /** As many as a ring's history has changes. */
    private static final int MAX_LOST_ORDERS = 100;

    private final Map<Long, Set<Drain>> byLosing = new ConcurrentHashMap<>();
    private final Map<Long, Set<Drain>> byGaining = new ConcurrentHashMap<>();

    /** See {@link #followsTimeout}. A snapshot omits them, so no decision may read them. */
    private final Set<Drain> followingTimeout = new ConcurrentSkipListSet<>(OLDEST_FIRST);

    /** By exchange and by the ring's epoch. */
    private final Map<String, NavigableMap<Long, LostOrder>> lostOrders = new ConcurrentSkipListMap<>();

    /** The queues that have an epoch, by id. */
    private final Map<Long, QueueRecord> queues = new ConcurrentHashMap<>();

    /** Those of one ring. */
    public List<Drain> of(String exchange) {
        return all().stream().filter(drain -> drain.exchange().equals(exchange)).toList();
    }

    public List<Drain> all() {
        return byLosing.values().stream()
                .flatMap(Set::stream)
                .sorted(OLDEST_FIRST)
                .toList();
    }

    /** Those that a queue has to finish. */
    public Collection<Drain> ofQueue(long queueId) {
        return Collections.unmodifiableSet(byLosing.getOrDefault(queueId, Set.of()));
    }

    /** Those that a queue has to finish and that other queues wait for, as they are now. */
    public List<Drain> awaitedOf(long queueId) {
        return ofQueue(queueId).stream().filter(Drain::isAwaited).toList();
    }

    /** Those that a queue waits for. */
    public Collection<Drain> awaitedBy(long queueId) {
        return Collections.unmodifiableSet(byGaining.getOrDefault(queueId, Set.of()));
    }

    /** The ids of the queues that have drains to finish, in no order. */
    public Set<Long> losingQueues() {
        return Collections.unmodifiableSet(byLosing.keySet());
    }

    /** The epoch of the first drain that a queue waits for; {@link Long#MAX_VALUE} if there is none. */
    public long firstAwaitedBy(long queueId) {
        Drain first = first(awaitedBy(queueId));
        return first == null ? Long.MAX_VALUE : first.epoch();
    }

    /** The oldest that a queue has to finish. */
    public @Nullable Drain firstOf(long queueId) {
        return first(ofQueue(queueId));
    }

    private static @Nullable Drain first(Collection<Drain> drains) {
        Iterator<Drain> each = drains.iterator();
        return each.hasNext() ? each.next() : null;
    }

    /** Whether its queue waits for an earlier drain. Then it cannot end: a key may have moved twice. */
    public boolean isChained(Drain drain) {
        return firstAwaitedBy(drain.queueId()) < drain.epoch();
    }

    /** The drains that are chained to these, directly or through others. */
    public Set<Drain> chainedTo(Collection<Drain> roots) {
        Set<Drain> chain = new TreeSet<>(OLDEST_FIRST);
        roots.forEach(root -> extend(chain, root));
        return chain;
    }

    /** The oldest drains go first, so a queue's first visit finds all of its drains that belong to the chain. */
    private void extend(Set<Drain> chain, Drain root) {
        Set<Long> visited = new HashSet<>();
        Queue<Drain> pending = new PriorityQueue<>(OLDEST_FIRST);
        for (Drain awaited = root; awaited != null; awaited = pending.poll()) {
            for (long id : awaited.gaining()) {
                for (Drain drain : visited.add(id) ? ofQueue(id) : List.<Drain>of()) {
                    if (drain.epoch() > awaited.epoch() && chain.add(drain)) {
                        pending.add(drain);
                    }
                }
            }
        }
    }

    /** Whether it was chained to a drain that has timed out. */
    public boolean followsTimeout(Drain drain) {
        return followingTimeout.contains(drain);
    }

    /** The first wait that a ring gave up for each of its last such changes, the newest change first. */
    public List<LostOrder> lostOrders(String exchange) {
        NavigableMap<Long, LostOrder> lost = lostOrders.get(exchange);
        return lost == null ? List.of() : List.copyOf(lost.descendingMap().values());
    }

    public boolean hasLostOrders() {
        return !lostOrders.isEmpty();
    }

    /** A queue that a drain names; null if it is deleted. */
    public @Nullable QueueRecord queue(long id) {
        return queues.get(id);
    }

    /** The highest epoch of any queue or drain; 0 if ordered rings have left nothing in the catalog. */
    public long lastEpoch() {
        long ofQueues = queues.values().stream().mapToLong(QueueRecord::epoch).reduce(0, Math::max);
        return byLosing.keySet().stream()
                .filter(id ->
                        !queues.containsKey(id)) // Any other queue has the epoch of its last drain, or a later one.
                .flatMap(id -> ofQueue(id).stream())
                .mapToLong(Drain::epoch)
                .reduce(ofQueues, Math::max);
    }

    void begin(Drain drain) {
        assert !drain.gaining().contains(drain.queueId()) : drain + " waits for itself";
        add(byLosing, drain.queueId(), drain);
        drain.gaining().forEach(id -> add(byGaining, id, drain));
    }

    /** Ends a queue's drains in a range of epochs. Returns the ids of the queues whose gates this moves. */
    Set<Long> end(long queueId, long firstEpoch, long lastEpoch) {
        Set<Long> released = new LinkedHashSet<>();
        for (Drain drain : ofQueue(queueId)) {
            if (drain.epoch() > lastEpoch) {
                break;
            } else if (drain.epoch() >= firstEpoch) {
                remove(byLosing, queueId, drain);
                followingTimeout.remove(drain);
                for (long id : drain.gaining()) {
                    remove(byGaining, id, drain);
                    if (firstAwaitedBy(id) > drain.epoch()) {
                        released.add(id);
                    }
                }
            }
        }
        return released;
    }

    private static void add(Map<Long, Set<Drain>> index, long queueId, Drain drain) {
        index.computeIfAbsent(queueId, unused -> new ConcurrentSkipListSet<>(OLDEST_FIRST))
                .add(drain);
    }

    private static void remove(Map<Long, Set<Drain>> index, long queueId, Drain drain) {
        index.computeIfPresent(queueId, (unused, drains) -> drains.remove(drain) && drains.isEmpty() ? null : drains);
    }

    void raise(QueueRecord queue, long epoch) {
        queues.put(queue.id(), queue);
        queue.setEpoch(epoch);
    }

    void deleted(QueueRecord queue) {
        queues.remove(queue.id());
    }

    /** A drain is about to time out. */
    void timingOut(long queueId, String exchange, long ringEpoch) {
        ofQueue(queueId).stream()
                .filter(drain ->
                        drain.ringEpoch() == ringEpoch && drain.exchange().equals(exchange))
                .forEach(drain -> extend(followingTimeout, drain));
    }

    void record(String exchange, LostOrder lost) {
        NavigableMap<Long, LostOrder> all =
                lostOrders.computeIfAbsent(exchange, unused -> new ConcurrentSkipListMap<>());
        all.putIfAbsent(lost.ringEpoch(), lost);
        if (all.size() > MAX_LOST_ORDERS) {
            all.pollFirstEntry();
        }
    }

    void exchangeDeleted(String exchange) {
        lostOrders.remove(exchange);
    }

    List<Change> snapshot(String vhost) {
        List<Change> changes = new ArrayList<>();
        lostOrders.forEach((exchange, all) ->
                all.values().forEach(lost -> changes.add(new Change.OrderLost(vhost, exchange, lost))));
        all().forEach(drain -> changes.add(new Change.DrainBegun(vhost, drain)));
        new TreeMap<>(queues)
                .forEach((id, queue) ->
                        changes.add(new Change.QueueEpochRaised(vhost, queue.name(), id, queue.epoch())));
        return changes;
    }
}
