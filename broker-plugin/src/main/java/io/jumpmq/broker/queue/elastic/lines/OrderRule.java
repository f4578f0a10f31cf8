package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import org.jspecify.annotations.Nullable;

/**
 * Decides which messages of a bucket may leave without harming a key's order: those before the gate that the bucket's
 * unsettled deliveries allow. Each key has one delivery at a time, unless the queue sets a bucket prefetch.
 */
public final class OrderRule {
    /**
     * A consumer without a delivery window gets a second key of a bucket only while it holds fewer deliveries than this. It
     * could otherwise take the whole backlog, and leave none for those that join.
     */
    private static final int MAX_DELIVERIES_FOR_SECOND_KEY = 256;

    private final Owner pool;
    private final Owner gets;
    private final ParkedKeys parked;
    private final int maxKeysInFlight;
    private long gate = Backlog.NO_GATE;
    private int bucketPrefetch;

    OrderRule(Owner pool, Owner gets, ParkedKeys parked, int maxKeysInFlight) {
        this.gets = gets;
        this.pool = pool;
        this.parked = parked;
        this.maxKeysInFlight = maxKeysInFlight;
    }

    void adopt(ElasticSettings settings) {
        bucketPrefetch = settings.bucketPrefetch() == 0 ? Integer.MAX_VALUE : settings.bucketPrefetch();
    }

    boolean isPerKey() {
        return bucketPrefetch == ElasticSettings.PER_KEY;
    }

    /**
     * Whether a bucket remembers the key of its holder's next delivery. A consumer can have any number from before a change of
     * the key. Those beyond the limit are only counted, so they close the bucket to all keys.
     */
    boolean tracks(Bucket bucket) {
        return isPerKey() && bucket.tracked() < maxKeysInFlight;
    }

    void setGate(long position) {
        gate = position;
    }

    public boolean isGated(long position) {
        return position >= gate;
    }

    /**
     * Whether a bucket lets a member or a get take the message at this position, regardless of the gate.
     *
     * @param entry null if the message is paged out, so that its key is not known yet
     *
     */
    public boolean allows(Bucket bucket, long position, @Nullable BucketEntry entry, Owner taker) {
        boolean isOwner = bucket.owner() == taker || bucket.owner() == pool;
        return (taker == gets ? bucket.unsettled() == 0 : isOwner && isOpen(bucket, position))
                && (entry == null
                        || !(parked.holdsBack(bucket, entry.key()) || (isPerKey() && bucket.isInFlight(entry.key()))));
    }

    /** Whether a line's first message is known to wait for an earlier one of its key, even if it is paged out. */
    public boolean awaitsOwnKey(MessageLine line) {
        return isPerKey() && line.shared().awaitsOwnKey(line);
    }

    /** Whether the bucket's unsettled deliveries let its owner get the message at this position, whatever its key. */
    boolean isOpen(Bucket bucket, long position) {
        Owner owner = bucket.owner();
        QueueConsumer consumer = owner == null ? null : owner.active();
        if (owner == null || consumer == null) {
            return owner == pool && bucket.unsettled() == 0;
        } else if (bucket.isLent() && !owner.borrows()) {
            return false; // Its holder hangs, and would only collect more messages.
        } else if (!isPerKey()) {
            return bucket.isOpenTo(consumer, position, bucketPrefetch);
        }
        boolean hasMany = !consumer.hasDeliveryWindow() && consumer.unacknowledged() >= MAX_DELIVERIES_FOR_SECOND_KEY;
        return bucket.isOpenForOtherKeys(consumer, hasMany ? 1 : maxKeysInFlight);
    }

    /** Chooses between a shared line and its keys' own lines. Returns the one whose first message the bucket's owner may get
     * now, or null. */
    @Nullable MessageLine deliverable(SharedLine line, MessageLine front) {
        long head = front.headPosition();
        if (isGated(head) || line.isBlocked() || !isOpen(line.bucket(), head)) {
            return null;
        }
        return isPerKey() ? line.nextInTurn(gate) : front.isAtUnreadable() ? null : front;
    }
}
