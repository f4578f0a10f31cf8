package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.Stamp;
import org.jspecify.annotations.Nullable;

/** A message in an elastic queue. */
public final class BucketEntry extends QueueEntry {
    private final long key;
    private final TenantBacklog tenant;
    private final char bucket;
    private final @Nullable Stamp stamp;

    /** The next message in memory of its line; while it is unsettled, the next delivery that its bucket tracks. */
    private @Nullable BucketEntry next;

    // The remaining fields apply while it is unsettled.

    private boolean isWithHolder;

    /** The lower 32 bits of the time of its delivery. A long would make the entry larger. */
    private int deliveredMillis;

    private int deliveryNumber;
    private int depth;

    /** @param key the hash of its key */
    public BucketEntry(
            Message message,
            long position,
            long expiresAtMillis,
            @Nullable Stamp stamp,
            int bucket,
            long key,
            TenantBacklog tenant) {
        super(message, position, expiresAtMillis, 0);
        this.key = key;
        this.tenant = tenant;
        this.stamp = stamp;
        this.bucket = (char) bucket;
    }

    public long key() {
        return key;
    }

    public TenantBacklog tenant() {
        return tenant;
    }

    @Override
    public int bucket() {
        return bucket;
    }

    @Override
    protected int storedBucket() {
        return tenant.isImplicit() ? bucket : tenant.number();
    }

    @Override
    public @Nullable Stamp stamp() {
        return stamp;
    }

    @Nullable BucketEntry next() {
        return next;
    }

    void link(@Nullable BucketEntry successor) {
        next = successor;
    }

    /**
     * Notes that it has become an unsettled delivery.
     *
     * @param toHolder whether it went to its bucket's holder, and not to a {@code basic.get} or another consumer
     */
    void delivered(@Nullable QueueConsumer consumer, boolean toHolder, long nowMillis) {
        isWithHolder = toHolder;
        deliveredMillis = (int) nowMillis;
        deliveryNumber = consumer == null ? 0 : consumer.delivered();
        depth = consumer == null ? 0 : consumer.unacknowledged();
    }

    boolean isWithHolder() {
        return isWithHolder;
    }

    /** How many deliveries its consumer had received with this one. */
    public int deliveryNumber() {
        return deliveryNumber;
    }

    /** How many of those were unsettled then. */
    public int depth() {
        return depth;
    }

    /** Whether a consumer has had it since it was last read into memory. */
    boolean wasDelivered() {
        return depth > 0;
    }

    @Override
    public long unsettledMillis(long nowMillis) {
        return Integer.toUnsignedLong((int) nowMillis - deliveredMillis);
    }
}
