package io.jumpmq.cluster;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that wait in one queue of a {@link KeyedWorkStory}, by key, as the clients know them from their confirms,
 * deliveries and requests. {@link WaitInvariants} checks them.
 */
final class WaitingJobs {
    /** An operator's pause. It may be in effect from its request until a later resumption is answered. */
    static final class Pause {
        private long untilMillis;
        private int requests;

        void request(long endMillis) {
            requests++;
            untilMillis = Math.max(untilMillis, endMillis);
        }

        /** Notes a request to resume, and returns the action for its answer. */
        Runnable ending() {
            int before = requests;
            return () -> untilMillis = requests == before ? 0 : untilMillis;
        }

        boolean mayLast(long nowMillis) {
            return nowMillis < untilMillis;
        }
    }

    static final class Key {
        /** Its ready jobs, the oldest first, with the times since which they wait. */
        final Map<Job, Long> ready = new LinkedHashMap<>();

        final Pause pause = new Pause();

        /** Its last delivered job, until that is processed, dead-lettered or postponed. */
        @Nullable Job unfinished;

        /** The end of the delay that a worker has last asked for. */
        long delayedUntilMillis;

        /** When it last may have waited for its old queue on the ring. */
        long awaitedMillis = Long.MIN_VALUE;

        /** For how long a consumer has had room for it without getting it. */
        long neglectedMillis;

        private long deliveredMillis;

        Job oldest() {
            return ready.keySet().iterator().next();
        }

        /** Since when its oldest job has waited although neither a worker nor a change of the ring has caused that. */
        long sinceMillis() {
            return Math.max(ready.get(oldest()), Math.max(delayedUntilMillis, awaitedMillis));
        }
    }

    final Pause pause = new Pause();

    /** The keys that have ready jobs. */
    final Set<Key> waitingKeys = new LinkedHashSet<>();

    private final Map<String, Key> keys = new HashMap<>();
    private long deliveredMillis;

    /** When a worker last finished a job. */
    private long finishedMillis = Long.MIN_VALUE;

    /** When a worker last asked for a delay. */
    private long delayedMillis = Long.MIN_VALUE;

    /** By tenant, the end of the back-off for which a worker has asked. */
    private final Map<String, Long> backOffMillis = new HashMap<>();

    /** When each tenant last had a delivery that crashes its consumer. */
    private final Map<String, Long> fatalMillis = new HashMap<>();

    Key key(String name) {
        return keys.computeIfAbsent(name, unused -> new Key());
    }

    void add(Job job, long nowMillis) {
        Key key = key(job.key);
        key.ready.put(job, nowMillis);
        waitingKeys.add(key);
    }

    /** Removes a job that has left this queue or another. */
    void left(Job job, long nowMillis) {
        finishedMillis = key(job.key).unfinished == job ? nowMillis : finishedMillis;
        remove(job);
    }

    private void remove(Job job) {
        Key key = key(job.key);
        key.unfinished = key.unfinished == job ? null : key.unfinished;
        if (key.ready.remove(job) != null && key.ready.isEmpty()) {
            key.neglectedMillis = 0;
            waitingKeys.remove(key);
        }
    }

    /** Forgets all jobs, because they may have gone to other queues. */
    void clear() {
        while (!waitingKeys.isEmpty()) {
            remove(waitingKeys.iterator().next().oldest());
        }
    }

    /** Notes that no key may leave now. */
    void excuseAll() {
        waitingKeys.forEach(key -> key.neglectedMillis = 0);
    }

    void delivered(Job job, long nowMillis) {
        key(job.key).unfinished = job;
        key(job.key).neglectedMillis = 0;
        deliveredMillis = nowMillis;
        key(job.key).deliveredMillis = nowMillis;
        if (job.fate == Job.Fate.FATAL) {
            fatalMillis.put(job.tenant(), nowMillis);
        }
    }

    void delaying(Job job, boolean isBackOff, long millis, long nowMillis) {
        key(job.key).delayedUntilMillis = nowMillis + millis;
        delayedMillis = nowMillis;
        if (isBackOff) {
            backOffMillis.merge(job.tenant(), nowMillis + millis, Math::max);
        }
    }

    /** The leader counts an acknowledgement only after the worker's earlier publishes, but learns of it at once. */
    boolean hasFinishedSince(long sinceMillis) {
        return finishedMillis >= sinceMillis;
    }

    boolean hasDelaySince(long sinceMillis) {
        return delayedMillis >= sinceMillis;
    }

    /** The tenants whose back-offs may have lasted until this time, or longer. */
    List<String> tenantsBackedOffSince(long sinceMillis) {
        return backOffMillis.keySet().stream()
                .filter(tenant -> backOffMillis.get(tenant) >= sinceMillis)
                .toList();
    }

    /** Makes a postponed job ready again, unless it may have been delivered meanwhile. */
    void returned(Job job, long nowMillis) {
        Key key = key(job.key);
        if (key.unfinished == job && nowMillis < key.delayedUntilMillis) {
            key.unfinished = null;
            add(job, nowMillis);
        }
    }

    /** The names of the keys that may be parked. */
    Stream<String> parkedKeys(long nowMillis) {
        return keys.keySet().stream().filter(name -> {
            Key key = keys.get(name);
            return key.unfinished != null || key.pause.mayLast(nowMillis) || nowMillis < key.delayedUntilMillis;
        });
    }

    boolean hasCrashedConsumerSince(String tenant, long sinceMillis) {
        return fatalMillis.getOrDefault(tenant, Long.MIN_VALUE) >= sinceMillis;
    }

    long deliveredMillis() {
        return deliveredMillis;
    }

    long deliveredMillis(String tenant) {
        return keys.entrySet().stream()
                .filter(key -> Job.tenantOf(key.getKey()).equals(tenant))
                .mapToLong(key -> key.getValue().deliveredMillis)
                .reduce(0, Math::max);
    }
}
