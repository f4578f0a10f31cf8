package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.Stamp;
import org.jspecify.annotations.Nullable;

/** A message in an elastic queue. */
sealed class BucketEntry extends QueueEntry permits TenantEntry {
    /** The hash of its key. */
    final long key;

    private final char bucket;
    private final @Nullable Stamp stamp;

    /** The next message in memory of its line; while it is unsettled, the next delivery that its bucket tracks. */
    @Nullable BucketEntry next;

    /**
     * While it is unsettled: whether it was delivered to its bucket's holder, and not to a {@code basic.get} or another
     * consumer.
     */
    boolean isWithHolder;

    /** While it is unsettled: the lower 32 bits of the time of its delivery. A long would make the entry larger. */
    int deliveredMillis;

    BucketEntry(Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, int bucket, long key) {
        super(message, position, expiresAtMillis, 0);
        this.key = key;
        this.stamp = stamp;
        this.bucket = (char) bucket;
    }

    /** Null unless the queue has tenants. */
    @Nullable TenantBacklog tenant() {
        return null;
    }

    /** Whether its tenant is paused or limited, so that its age says nothing about the consumers. */
    boolean isRestrained() {
        TenantBacklog tenant = tenant();
        return tenant != null && tenant.isRestrained;
    }

    @Override
    public int bucket() {
        return bucket;
    }

    @Override
    public long unsettledMillis(long nowMillis) {
        return Integer.toUnsignedLong((int) nowMillis - deliveredMillis);
    }

    @Override
    public @Nullable Stamp stamp() {
        return stamp;
    }
}
