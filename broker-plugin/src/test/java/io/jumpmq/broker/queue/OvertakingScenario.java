package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The queue, the workers and the backlogs of one {@link OvertakingStory}.
 *
 * @param episode what happens several times while the backlogs last
 * @param floods the tenants with a lasting backlog. A tenant's limit applies to the first. Without tenants, there is one
 * @param handlers how many messages each worker processes at once
 * @param longJobs how many messages keep a handler of the first worker busy for many seconds
 * @param changesLeader whether a restart or a failover comes before or during each episode
 */
record OvertakingScenario(
        Episode episode,
        Balance balance,
        boolean hasTenants,
        Limit limit,
        List<Flood> floods,
        int workers,
        int handlers,
        int prefetch,
        int longJobs,
        long graceMillis,
        long keepBytes,
        boolean changesLeader,
        Capacities capacities) {
    static final int BUCKETS = 4096;
    static final long RETRY_MILLIS = 1_000;

    /** The length of each flood's backlog. */
    static final int BACKLOG = 3_000;

    /** What all workers together can process. */
    static final int MESSAGES_PER_SECOND = 40;

    enum Episode {
        QUIET_KEYS,
        FAILURES,
        CRASHES
    }

    enum Limit {
        NONE,
        QUEUE_MAX_UNACKED,
        QUEUE_RATE,
        TENANT_MAX_UNACKED,
        TENANT_RATE
    }

    /** A tenant's backlog, which is on a few hot keys. If there are none, each of its messages has a key of its own. */
    record Flood(String tenant, int hotKeys) {}

    static OvertakingScenario draw(SplittableRandom random) {
        boolean hasTenants = random.nextInt(3) > 0;
        int prefetch = oneOf(random, List.of(0, 1, 2, 20));
        List<Flood> floods = new ArrayList<>();
        for (String tenant : hasTenants && random.nextInt(3) > 0 ? List.of("a", "b") : List.of("a")) {
            // A consumer without any limit would take a flood of single messages out of the queue.
            boolean isOnHotKeys = (prefetch == 0 && !hasTenants) || random.nextInt(3) > 0;
            floods.add(new Flood(tenant, isOnHotKeys ? oneOf(random, List.of(1, 2, 6, 12)) : 0));
        }
        return new OvertakingScenario(
                oneOf(random, List.of(Episode.QUIET_KEYS, Episode.QUIET_KEYS, Episode.FAILURES, Episode.CRASHES)),
                oneOf(random, List.of(Balance.values())),
                hasTenants,
                oneOf(random, List.of(Limit.values()).subList(0, hasTenants ? 5 : 3)),
                floods,
                1 + random.nextInt(4),
                oneOf(random, List.of(1, 6)),
                prefetch,
                oneOf(random, List.of(0, 0, 1, 2)),
                oneOf(random, List.of(0, 5_000)),
                oneOf(random, List.of(0L, 40_000L, Long.MAX_VALUE, Long.MAX_VALUE)),
                random.nextInt(3) == 0,
                random.nextBoolean() ? Capacities.DEFAULT : DrawnCapacities.from(random));
    }

    private static <T> T oneOf(SplittableRandom random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    Rules rules() {
        TenantRules limited = new TenantRules(
                1,
                new DeliveryLimits(
                        limit == Limit.TENANT_RATE ? Rate.parse("10/s") : null,
                        limit == Limit.TENANT_MAX_UNACKED ? 1 : UNLIMITED),
                UNLIMITED,
                TenantRules.NOT_PAUSED);
        TenantSettings tenants = hasTenants
                ? new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of(floods.get(0).tenant, limited))
                : null;
        return KeyedQueue.rules(new ElasticSettings(
                        BUCKETS, null, null, ElasticSettings.PER_KEY, graceMillis, 0, Map.of(), balance, tenants))
                .retry(KeyedQueue.retryAfter(RETRY_MILLIS))
                .limited(limit == Limit.QUEUE_RATE ? "20/s" : null, limit == Limit.QUEUE_MAX_UNACKED ? 4 : UNLIMITED);
    }

    /** The mean time for a message, which is such that the workers reach {@link #MESSAGES_PER_SECOND}. */
    int jobMillis() {
        return 1_000 * workers * (prefetch == 0 ? handlers : Math.min(handlers, prefetch)) / MESSAGES_PER_SECOND;
    }

    boolean hasOwnLimit(String tenant) {
        return (limit == Limit.TENANT_MAX_UNACKED || limit == Limit.TENANT_RATE) && tenant.equals(floods.get(0).tenant);
    }

    /** Whether a tenant's deliveries need both a consumer with capacity and the consent of a limit. */
    boolean isLimited(String tenant) {
        return limit == Limit.QUEUE_MAX_UNACKED || limit == Limit.QUEUE_RATE || hasOwnLimit(tenant);
    }

    /**
     * Whether a tenant's new message may wait unsorted, in the order of publishing.
     *
     * @param otherKeys the most keys and tenants that have messages at once, apart from the floods
     */
    boolean mayWaitUnsorted(String tenant, int otherKeys) {
        int lines = floods.stream()
                        .mapToInt(flood -> flood.hotKeys == 0 ? BACKLOG : flood.hotKeys)
                        .sum()
                + otherKeys;
        return hasTenants
                && lines >= capacities.lines()
                && (floods.size() + otherKeys > capacities.tenantNumbers()
                        || floods.stream().anyMatch(flood -> flood.tenant.equals(tenant)));
    }

    /**
     * How many deliveries may pass a message. Each worker may serve each flooding tenant's hot keys, a few more
     * keys and the rivals twice, and may empty its buffer once. The length of the backlogs plays no part.
     *
     * @param rivals how many messages wait for the same promise
     */
    int bound(String tenant, int rivals) {
        int hotKeys = floods.stream().mapToInt(Flood::hotKeys).max().orElseThrow();
        int tenants = hasOwnLimit(tenant) ? 1 : floods.size();
        int buffer = prefetch == 0 ? 32 : prefetch;
        return 2 * tenants * (workers * (hotKeys + 8) + 2 * rivals) + workers * buffer;
    }
}
