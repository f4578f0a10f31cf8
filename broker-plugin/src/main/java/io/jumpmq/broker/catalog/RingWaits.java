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
 * The unfinished {@linkplain RingWait ring waits} of a virtual host, the oldest first. The catalog's loop changes them,
 * and any thread may read them.
 *
 * <p>In this class, an <i>epoch</i> is a {@linkplain RingWait#epoch sequence number} of a change of an ordered ring,
 * and a queue's epoch is that of the last change that moved keys to or from it. A wait is added before the epochs of
 * its queues are raised, so a thread that has read a queue's epoch sees all waits up to that epoch.
 */
public final class RingWaits {
    public static final Comparator<RingWait> OLDEST_FIRST = (a, b) ->
            a.epoch() == b.epoch() ? Long.compare(a.queueId(), b.queueId()) : Long.compare(a.epoch(), b.epoch());

    /** The most losses of order that are remembered for one ring. It equals the length of a ring's history. */
    public static final int MAX_LOST_ORDERS = 100;

    // The waits by queue id. Each queue has a sorted map instead of a set, so that a wait can be replaced in one step.
    private final Map<Long, Map<RingWait, RingWait>> byLosing = new ConcurrentHashMap<>();
    private final Map<Long, Map<RingWait, RingWait>> byGaining = new ConcurrentHashMap<>();

    /**
     * See {@link #followsTimeout}. Snapshots omit this set, so it may differ between nodes, and no command's result may
     * depend on it.
     */
    private final Set<RingWait> followingTimeout = new ConcurrentSkipListSet<>(OLDEST_FIRST);

    /** The recorded losses of order, by exchange name and ring epoch. */
    private final Map<String, NavigableMap<Long, LostOrder>> lostOrders = new ConcurrentSkipListMap<>();

    /** The queues that have ever gained or lost keys of an ordered ring, and so have an epoch, by id. */
    private final Map<Long, QueueRecord> queues = new ConcurrentHashMap<>();

    /** Those of {@link #losingQueues} that {@link #queue} does not know. */
    private final Set<Long> deletedLosing = ConcurrentHashMap.newKeySet();

    /** The waits of one ring. */
    public List<RingWait> of(String exchange) {
        return all().stream()
                .filter(ringWait -> ringWait.exchange().equals(exchange))
                .toList();
    }

    public List<RingWait> all() {
        return byLosing.values().stream()
                .flatMap(ringWaits -> ringWaits.values().stream())
                .sorted(OLDEST_FIRST)
                .toList();
    }

    /** The waits in which this queue lost keys. */
    public Collection<RingWait> ofQueue(long queueId) {
        return Collections.unmodifiableCollection(
                byLosing.getOrDefault(queueId, Map.of()).values());
    }

    /** A copy of the waits in which this queue lost keys, without those of a change that emptied the ring. */
    public List<RingWait> awaitedOf(long queueId) {
        return ofQueue(queueId).stream().filter(RingWait::isAwaited).toList();
    }

    /** The waits in which this queue gained keys. */
    public Collection<RingWait> awaitedBy(long queueId) {
        return Collections.unmodifiableCollection(
                byGaining.getOrDefault(queueId, Map.of()).values());
    }

    /** The ids of the queues that have lost keys in unfinished waits, in no order. */
    public Set<Long> losingQueues() {
        return Collections.unmodifiableSet(byLosing.keySet());
    }

    /** The ids of the deleted queues that have lost keys in unfinished waits, in no order. */
    public Set<Long> deletedLosingQueues() {
        return Collections.unmodifiableSet(deletedLosing);
    }

    /** The epoch of the first wait that holds this queue back; {@link Long#MAX_VALUE} if there is none. */
    public long firstAwaitedBy(long queueId) {
        RingWait first = first(awaitedBy(queueId));
        return first == null ? Long.MAX_VALUE : first.epoch();
    }

    /** The oldest wait in which this queue lost keys. */
    public @Nullable RingWait firstOf(long queueId) {
        return first(ofQueue(queueId));
    }

    private static @Nullable RingWait first(Collection<RingWait> ringWaits) {
        Iterator<RingWait> each = ringWaits.iterator();
        return each.hasNext() ? each.next() : null;
    }

    /**
     * Whether the wait is <i>chained</i>: the queue that lost the keys is itself held back by an earlier wait. This
     * wait cannot end before that one, since a key may have moved twice.
     */
    public boolean isChained(RingWait ringWait) {
        return firstAwaitedBy(ringWait.queueId()) < ringWait.epoch();
    }

    /** The waits that are chained to these, directly or through others. */
    public Set<RingWait> chainedTo(Collection<RingWait> roots) {
        Set<RingWait> chain = new TreeSet<>(OLDEST_FIRST);
        roots.forEach(root -> extend(chain, root));
        return chain;
    }

    /**
     * Adds the waits that are chained to {@code root}. Older waits are followed first, so each waiting queue has to be
     * examined only once: a later wait could add none of that queue's waits that the oldest has not added.
     */
    private void extend(Set<RingWait> chain, RingWait root) {
        Set<Long> visited = new HashSet<>();
        Queue<RingWait> pending = new PriorityQueue<>(OLDEST_FIRST);
        for (RingWait awaited = root; awaited != null; awaited = pending.poll()) {
            for (long id : awaited.gaining()) {
                for (RingWait ringWait : visited.add(id) ? ofQueue(id) : List.<RingWait>of()) {
                    if (ringWait.epoch() > awaited.epoch() && chain.add(ringWait)) {
                        pending.add(ringWait);
                    }
                }
            }
        }
    }

    /** Whether this wait was {@linkplain #isChained chained} to one that has timed out. */
    public boolean followsTimeout(RingWait ringWait) {
        return followingTimeout.contains(ringWait);
    }

    /**
     * The recent changes of a ring that may have broken key order, the newest first. Each entry describes the first
     * wait that was abandoned.
     */
    public List<LostOrder> lostOrders(String exchange) {
        NavigableMap<Long, LostOrder> lost = lostOrders.get(exchange);
        return lost == null ? List.of() : List.copyOf(lost.descendingMap().values());
    }

    public boolean hasLostOrders() {
        return !lostOrders.isEmpty();
    }

    /** A queue that a wait names; null if it is deleted. */
    public @Nullable QueueRecord queue(long id) {
        return queues.get(id);
    }

    /** The highest {@linkplain QueueRecord#epoch queue epoch} that any queue or wait has; 0 if none has one. */
    public long lastEpoch() {
        long ofQueues = queues.values().stream().mapToLong(QueueRecord::epoch).reduce(0, Math::max);
        return byLosing.keySet().stream()
                .filter(id -> !queues.containsKey(id)) // An existing queue's epoch is at least that of its waits.
                .flatMap(id -> ofQueue(id).stream())
                .mapToLong(RingWait::epoch)
                .reduce(ofQueues, Math::max);
    }

    void begin(RingWait ringWait) {
        assert !ringWait.gaining().contains(ringWait.queueId()) : ringWait + " waits for itself";
        add(byLosing, ringWait.queueId(), ringWait);
        ringWait.gaining().forEach(id -> add(byGaining, id, ringWait));
        review(ringWait.queueId());
    }

    private void review(long queueId) {
        if (!queues.containsKey(queueId) && byLosing.containsKey(queueId)) {
            deletedLosing.add(queueId);
        } else {
            deletedLosing.remove(queueId);
        }
    }

    /**
     * Ends a queue's waits in a range of epochs. Returns the ids of the queues that have waited.
     */
    Set<Long> end(long queueId, long firstEpoch, long lastEpoch) {
        Set<Long> released = new LinkedHashSet<>();
        for (RingWait ringWait : ofQueue(queueId)) {
            if (ringWait.epoch() > lastEpoch) {
                break;
            } else if (ringWait.epoch() >= firstEpoch) {
                remove(byLosing, queueId, ringWait);
                followingTimeout.remove(ringWait);
                for (long id : ringWait.gaining()) {
                    remove(byGaining, id, ringWait);
                    released.add(id);
                }
            }
        }
        review(queueId);
        return released;
    }

    private static void add(Map<Long, Map<RingWait, RingWait>> index, long queueId, RingWait ringWait) {
        index.computeIfAbsent(queueId, unused -> new ConcurrentSkipListMap<>(OLDEST_FIRST))
                .put(ringWait, ringWait);
    }

    private static void remove(Map<Long, Map<RingWait, RingWait>> index, long queueId, RingWait ringWait) {
        index.computeIfPresent(
                queueId,
                (unused, ringWaits) -> ringWaits.remove(ringWait) != null && ringWaits.isEmpty() ? null : ringWaits);
    }

    void raise(QueueRecord queue, long epoch) {
        queues.put(queue.id(), queue);
        queue.setEpoch(epoch);
        review(queue.id());
    }

    void deleted(QueueRecord queue) {
        queues.remove(queue.id());
        review(queue.id());
    }

    /** Called before a wait times out. It marks the waits that are chained to it, for {@link #followsTimeout}. */
    void timingOut(long queueId, String exchange, long ringEpoch) {
        ofQueue(queueId).stream()
                .filter(ringWait ->
                        ringWait.ringEpoch() == ringEpoch && ringWait.exchange().equals(exchange))
                .forEach(ringWait -> extend(followingTimeout, ringWait));
    }

    /** Records a loss of order, unless it concerns a deleted ring of this name. */
    void record(String exchange, LostOrder lost) {
        if (lost.ringEpoch() == RingWait.RING_DELETED) {
            return;
        }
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
        all().forEach(ringWait -> changes.add(new Change.WaitBegun(vhost, ringWait)));
        new TreeMap<>(queues)
                .forEach((id, queue) ->
                        changes.add(new Change.QueueEpochRaised(vhost, queue.name(), id, queue.epoch())));
        return changes;
    }
}
