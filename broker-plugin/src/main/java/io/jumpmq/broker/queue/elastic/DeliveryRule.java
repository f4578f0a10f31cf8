package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.BucketLine;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.turns.LineOwner;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Decides whether a message may leave an elastic queue now. Every delivery, get, retry and relay asks here. */
final class DeliveryRule {
    /** What keeps a message from leaving. If several things do, the first applies. */
    enum Obstacle {
        /** Its tenant is paused, limited, or held back for an outage or a trial. */
        TENANT,
        /** It is newer than a change of a ring, for which the queue waits. */
        GATE,
        /** Its key is parked, or unsettled deliveries of its key or bucket must be settled first. */
        ORDER,
        /** The whole queue is paused or limited. */
        QUEUE,
        NONE
    }

    private final Buckets buckets;
    private final DeliveryControl control;

    DeliveryRule(Buckets buckets, DeliveryControl control) {
        this.buckets = buckets;
        this.control = control;
    }

    /** For a line's first message, which may be paged out. The taker is null for a get. */
    Obstacle obstacleTo(MessageLine line, @Nullable LineOwner taker, long nowMillis) {
        SharedLine shared = line.shared();
        return obstacle(shared.tenant(), shared.bucket(), line.headPosition(), line.head(), taker, nowMillis);
    }

    /** For a new or relayed message, which is in no line and is meant for its bucket's owner. */
    Obstacle obstacleTo(BucketEntry entry, long nowMillis) {
        BucketLine bucket = buckets.line(entry.bucket());
        LineOwner owner =
                Objects.requireNonNullElse(bucket.owner(), buckets.turns().pool());
        return obstacle(entry.tenant(), bucket, entry.position(), entry, owner, nowMillis);
    }

    /** If only time must pass for a consumer's message, this sets the queue's timer. */
    private Obstacle obstacle(
            TenantBacklog tenant,
            BucketLine bucket,
            long position,
            @Nullable BucketEntry entry,
            @Nullable LineOwner taker,
            long nowMillis) {
        boolean isGet = taker == null;
        if (isGet
                ? fetchableAtMillis(tenant) > nowMillis
                : !buckets.restraints().allows(tenant, nowMillis)) {
            return Obstacle.TENANT;
        } else if (buckets.order().isGated(position) && (entry == null || !entry.relayed())) {
            return Obstacle.GATE;
        } else if (!buckets.order().allows(bucket, position, entry, taker)) {
            return Obstacle.ORDER;
        }
        return (isGet ? control.mayFetch(nowMillis) : control.mayDeliver(nowMillis)) ? Obstacle.NONE : Obstacle.QUEUE;
    }

    /** When a tenant is no obstacle to a get any more. */
    long fetchableAtMillis(TenantBacklog tenant) {
        return tenant.fetchableAtMillis(isRetiring());
    }

    boolean isRetiring() {
        return control.isPaused(DeliveryControl.Pause.RETIREMENT);
    }
}
