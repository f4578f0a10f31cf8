package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import org.jspecify.annotations.Nullable;

/**
 * Decides which messages of a bucket its owner may get without harming a key's order: those before the gate that the
 * bucket's unsettled deliveries allow. Each key has one delivery at a time, unless the queue sets a bucket prefetch.
 */
final class OrderRule {
    /** Where each key has one delivery at a time, a bucket may have this many keys in flight. */
    int maxKeysInFlight = 64;

    /**
     * A consumer gets a second key of a bucket only while it holds fewer deliveries than this.
     * Consumers without a prefetch limit would otherwise take the whole backlog, and leave none for those that join.
     */
    private static final int MAX_DELIVERIES_FOR_SECOND_KEY = 256;

    private final ElasticMember pool;
    private long gate = Backlog.NO_GATE;
    private int limit;
    private boolean isPerKey;
    private boolean hasTenants;

    OrderRule(ElasticMember pool) {
        this.pool = pool;
    }

    void adopt(ElasticSettings settings) {
        isPerKey = settings.bucketPrefetch() == ElasticSettings.PER_KEY;
        int prefetch = settings.bucketPrefetch() == 0 ? Integer.MAX_VALUE : settings.bucketPrefetch();
        limit = prefetch;
        hasTenants = settings.tenants() != null;
    }

    boolean isPerKey() {
        return isPerKey;
    }

    void setGate(long position) {
        gate = position;
    }

    boolean isGated(long position) {
        return position >= gate;
    }

    /** Whether the bucket's unsettled deliveries let its owner get the message at this position, whatever its key. */
    boolean isOpen(BucketLine bucket, long position) {
        ElasticMember owner = bucket.owner;
        if (owner == null) {
            return false;
        } else if (owner == pool || owner.active == null) {
            return owner == pool && bucket.unsettled() == 0;
        }
        if (!isPerKey) {
            return bucket.isOpenTo(owner.active, position, limit);
        }
        // With tenants, the consumer's DeliveryWindow keeps it from taking the whole backlog.
        boolean hasMany = !hasTenants && owner.active.unacknowledged() >= MAX_DELIVERIES_FOR_SECOND_KEY;
        return bucket.isOpenForOtherKeys(owner.active, hasMany ? 1 : maxKeysInFlight);
    }

    /** The part of a shared line whose first message the bucket's owner may get; null if there is none. */
    @Nullable MessageLine deliverable(SharedLine line, MessageLine front) {
        long head = front.headPosition();
        if (isGated(head) || line.awaitsTenant || line.blockedBy != null || !isOpen(line.bucket, head)) {
            return null;
        }
        return isPerKey ? line.nextInTurn(gate) : head == front.stopsAt ? null : front;
    }
}
