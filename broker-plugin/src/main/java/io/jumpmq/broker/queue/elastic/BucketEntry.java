package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.Stamp;
import org.jspecify.annotations.Nullable;

/** A message in an elastic queue. */
final class BucketEntry extends QueueEntry {
    private final char bucket;
    private final @Nullable Stamp stamp;

    /** While it is ready: the next message in memory of its {@link BucketLine}. */
    @Nullable BucketEntry next;

    /**
     * While it is unsettled: whether it was delivered to its bucket's holder, and not to a {@code basic.get} or another
     * consumer.
     */
    boolean isWithHolder;

    /** While it is unsettled: the lower 32 bits of the time of its delivery. A long would make the entry larger. */
    int deliveredMillis;

    BucketEntry(Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, int bucket) {
        super(message, position, expiresAtMillis, 0);
        this.stamp = stamp;
        this.bucket = (char) bucket;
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
