package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.Stamp;
import org.jspecify.annotations.Nullable;

/** A message in an elastic queue with tenants. */
final class TenantEntry extends BucketEntry {
    private final TenantBacklog tenant;

    // While it is unsettled: how many deliveries its consumer has received including this one, and how many were
    // unsettled then. See {@link DeliveryWindow}.
    int deliveryNumber;
    int depth;

    TenantEntry(
            Message message,
            long position,
            long expiresAtMillis,
            @Nullable Stamp stamp,
            int bucket,
            long key,
            TenantBacklog tenant) {
        super(message, position, expiresAtMillis, stamp, bucket, key);
        this.tenant = tenant;
    }

    @Override
    TenantBacklog tenant() {
        return tenant;
    }

    @Override
    protected int storedBucket() {
        return tenant.number();
    }
}
