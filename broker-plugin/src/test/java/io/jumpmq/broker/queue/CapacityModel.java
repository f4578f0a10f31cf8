package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.ElasticModel.Item;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.simulation.EventCounts;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * The part of {@link ElasticModel} that knows when the queue has reached one of its {@link Capacities}, and which keys may
 * then wait although a consumer could take them. No limit excuses a wrong order.
 */
final class CapacityModel {
    final Capacities limits;
    final int maxParkedKeys;

    private final ElasticModel model;
    private final NumberedKeys keys;
    private final BitSet seenTenants = new BitSet();
    private boolean hasReachedLines;

    CapacityModel(Capacities limits, int maxParkedKeys, ElasticModel model, NumberedKeys keys) {
        this.maxParkedKeys = maxParkedKeys;
        this.limits = limits;
        this.model = model;
        this.keys = keys;
    }

    /** Whether a limit may keep a key's first ready message from consumers and gets. */
    boolean mayHoldBack(int key) {
        return mayBeUnsorted(key) || mayBeBehindParkedKey(key);
    }

    /** Whether the queue may have messages whose buckets it does not count yet. */
    boolean mayHaveUnsorted() {
        return hasReachedLines;
    }

    /** Without a free line, a tenant's message waits unsorted. A tenant with a number gets one line in any case. */
    private boolean mayBeUnsorted(int key) {
        return model.hasTenants()
                && lines() >= limits.lines()
                && (keys.tenants() > limits.tenantNumbers()
                        || readyKeys()
                                .anyMatch(other -> model.shareTenant(key, other) && !model.shareBucket(key, other)));
    }

    /** A key that is parked beyond the limit stops its tenant's keys in its bucket. Two in one bucket stop all its tenants. */
    private boolean mayBeBehindParkedKey(int key) {
        int beyondLimit = model.retries.parkedKeys() - maxParkedKeys;
        return (beyondLimit >= 1 && parkedInBucketOf(key).anyMatch(other -> model.shareTenant(key, other)))
                || (beyondLimit >= 2 && parkedInBucketOf(key).count() >= 2);
    }

    private IntStream parkedInBucketOf(int key) {
        return IntStream.range(0, keys.count())
                .filter(other -> model.retries.isParked(other) && model.shareBucket(key, other));
    }

    /** The number of buckets with ready messages, summed over all tenants. */
    private int lines() {
        BitSet lines = new BitSet();
        readyKeys().forEach(key -> lines.set(model.bucketOf(key) * keys.tenants() + keys.tenantOf(key)));
        return lines.cardinality();
    }

    private IntStream readyKeys() {
        return IntStream.range(0, keys.count()).filter(model::hasReady);
    }

    /** Counts the limits on lines and tenants that the queue has passed with this published message. */
    void published(Item published, EventCounts counts) {
        if (model.hasTenants()) {
            seenTenants.set(keys.tenantOf(published.key));
            hasReachedLines |= lines() >= limits.lines();
            long busy = readyKeys().map(keys::tenantOf).distinct().count();
            counts.add("more lines than the limit", lines() > limits.lines() ? 1 : 0);
            counts.add("more tenants than numbers", busy > limits.tenantNumbers() ? 1 : 0);
            counts.add(
                    "more tenants than are remembered",
                    seenTenants.cardinality() > Math.max(busy, limits.rememberedTenants()) ? 1 : 0);
        }
    }
}
