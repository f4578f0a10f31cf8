package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.lines.UnsortedLine;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Decides whether a message may leave an elastic queue now. Every delivery, get, retry and relay asks here. */
final class DeliveryRule {
    private final Buckets buckets;
    private final ElasticMembers members;
    private final DeliveryControl control;

    DeliveryRule(Buckets buckets, ElasticMembers members, DeliveryControl control) {
        this.buckets = buckets;
        this.members = members;
        this.control = control;
    }

    /** For a line's first message, which may be paged out, and a taker that has room. */
    Obstacle obstacleTo(MessageLine line, Owner taker, long nowMillis) {
        SharedLine shared = line.shared();
        Obstacle obstacle =
                obstacle(shared.tenant(), shared.bucket(), line.headPosition(), line.head(), taker, nowMillis);
        return shared.isBlocked() ? orMemory(obstacle) : obstacle;
    }

    /** For a new or relayed message, which is in no line and is meant for its bucket's owner. */
    Obstacle obstacleTo(BucketEntry entry, long nowMillis) {
        Bucket bucket = buckets.get(entry.bucket());
        Obstacle obstacle = obstacle(entry.tenant(), bucket, entry.position(), entry, ownerOf(bucket), nowMillis);
        return bucket.isBlocked() && !entry.relayed() ? orMemory(obstacle) : obstacle;
    }

    private static Obstacle orMemory(Obstacle obstacle) {
        return obstacle.compareTo(Obstacle.MEMORY) > 0 ? Obstacle.MEMORY : obstacle;
    }

    private Obstacle obstacle(
            TenantBacklog tenant,
            Bucket bucket,
            long position,
            @Nullable BucketEntry entry,
            Owner taker,
            long nowMillis) {
        Recipient recipient = taker == buckets.gets() ? buckets.gets().recipient() : Recipient.CONSUMER;
        if (tenant.opensAtMillis(recipient) > nowMillis) {
            return Obstacle.TENANT;
        } else if (buckets.order().isGated(position) && (entry == null || !entry.relayed())) {
            return Obstacle.GATE;
        } else if (!buckets.order().allows(bucket, position, entry, taker)) {
            return Obstacle.ORDER;
        }
        return control.allows(recipient, nowMillis) ? Obstacle.NONE : Obstacle.QUEUE;
    }

    /** Whether neither the queue nor this tenant, if there is one, keeps all its messages from the consumers. */
    boolean isOpen(@Nullable Tenant tenant, long nowMillis) {
        return (tenant == null || tenant.opensAtMillis() <= nowMillis) && control.allows(Recipient.CONSUMER, nowMillis);
    }

    /** What a line's first message waits for, including what the turns check before they offer it to a consumer. */
    Obstacle waitOf(MessageLine line, long nowMillis) {
        if (line instanceof UnsortedLine) {
            return Obstacle.SORTING;
        } else if (line.shared().tenant().hasOutage()) {
            return Obstacle.TENANT; // Even while a probe may leave.
        }
        Bucket bucket = line.shared().bucket();
        Obstacle obstacle = obstacleTo(line, ownerOf(bucket), nowMillis);
        if (obstacle == Obstacle.ORDER && bucket.unsettled() == 0) {
            return Obstacle.CONSUMER; // The bucket's owner has no consumer.
        } else if (obstacle != Obstacle.NONE) {
            return obstacle;
        } else if (buckets.order().awaitsOwnKey(line)) {
            return Obstacle.ORDER;
        } else if (!members.hasRoom(ownerOf(bucket))) {
            return Obstacle.CONSUMER;
        }
        return line.head() == null || !members.canDeliver(ownerOf(bucket)) ? Obstacle.DISK : Obstacle.NONE;
    }

    private Owner ownerOf(Bucket bucket) {
        return Objects.requireNonNullElse(bucket.owner(), buckets.turns().pool());
    }
}
