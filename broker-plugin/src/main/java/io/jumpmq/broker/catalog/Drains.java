package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    public static final Comparator<Drain> OLDEST_FIRST =
            Comparator.comparingLong(Drain::epoch).thenComparingLong(Drain::queueId);

    private final Map<Long, Set<Drain>> byLosing = new ConcurrentHashMap<>();
    private final Map<Long, Set<Drain>> byGaining = new ConcurrentHashMap<>();

    /** The queues that have an epoch, by id. */
    private final Map<Long, QueueRecord> queues = new ConcurrentSkipListMap<>();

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
        return awaitedBy(queueId).stream().mapToLong(Drain::epoch).findFirst().orElse(Long.MAX_VALUE);
    }

    /** Whether its queue waits for an earlier drain. Then it cannot end: a key may have moved twice. */
    public boolean isChained(Drain drain) {
        return firstAwaitedBy(drain.queueId()) < drain.epoch();
    }

    /** A queue that a drain names; null if it is deleted. */
    public @Nullable QueueRecord queue(long id) {
        return queues.get(id);
    }

    /** The highest epoch of any queue or drain; 0 if ordered rings have left nothing in the catalog. */
    public long lastEpoch() {
        long ofQueues = queues.values().stream().mapToLong(QueueRecord::epoch).reduce(0, Math::max);
        return byLosing.values().stream()
                .flatMap(Set::stream)
                .mapToLong(Drain::epoch)
                .reduce(ofQueues, Math::max);
    }

    void begin(Drain drain) {
        add(byLosing, drain.queueId(), drain);
        drain.gaining().forEach(id -> add(byGaining, id, drain));
    }

    /** Ends a drain, and returns the ids of the queues that waited for it. */
    List<Long> end(long queueId, long epoch) {
        for (Drain drain : ofQueue(queueId)) {
            if (drain.epoch() == epoch) {
                remove(byLosing, queueId, drain);
                drain.gaining().forEach(id -> remove(byGaining, id, drain));
                return drain.gaining();
            }
        }
        return List.of();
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

    List<Change> snapshot(String vhost) {
        List<Change> changes = new ArrayList<>();
        all().forEach(drain -> changes.add(new Change.DrainBegun(vhost, drain)));
        queues.forEach((id, queue) -> changes.add(new Change.QueueEpochRaised(vhost, queue.name(), id, queue.epoch())));
        return changes;
    }
}
