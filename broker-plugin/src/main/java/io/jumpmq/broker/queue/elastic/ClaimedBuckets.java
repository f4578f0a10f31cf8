package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps buckets with the consumers that have unsettled deliveries from an earlier leader, although this leader lacks those
 * messages. If the queue's key has changed since, the bucket is unknown, so the whole queue waits. The methods implement
 * those of {@code Feed} with similar names.
 */
final class ClaimedBuckets {
    /** @param bucket null if the bucket is unknown */
    private record Claim(@Nullable Bucket bucket, long position, boolean isWithHolder) {}

    private final Buckets buckets;
    private final DeliveryControl control;
    private final Map<Integer, Claim> byAttempt = new HashMap<>();
    private int lastAttempt = Resumed.GONE;
    private int unknown;

    ClaimedBuckets(Buckets buckets, DeliveryControl control) {
        this.buckets = buckets;
        this.control = control;
    }

    int hold(Bucket bucket, long position, @Nullable QueueConsumer consumer) {
        byAttempt.put(--lastAttempt, new Claim(bucket, position, bucket.hold(consumer, position)));
        buckets.place(bucket);
        return lastAttempt;
    }

    int holdAll(long position) {
        byAttempt.put(--lastAttempt, new Claim(null, position, false));
        countUnknown(1);
        return lastAttempt;
    }

    /** Takes over the claims from before a change of the key. */
    void takeOver(ClaimedBuckets earlier) {
        lastAttempt = earlier.lastAttempt;
        earlier.byAttempt.forEach((attempt, claim) -> byAttempt.put(attempt, new Claim(null, claim.position, false)));
        countUnknown(byAttempt.size());
    }

    private void countUnknown(int count) {
        unknown += count;
        control.setPaused(DeliveryControl.Pause.UNKNOWN_KEY, unknown > 0);
    }

    int keep(Delivery delivery) {
        Claim claim = take(delivery);
        if (claim == null) {
            return Resumed.REFUSED;
        }
        byAttempt.put(--lastAttempt, claim);
        return lastAttempt;
    }

    /** Returns whether the delivery had a claim. */
    boolean release(Delivery delivery) {
        Claim claim = take(delivery);
        if (claim == null) {
            return false;
        }
        Bucket bucket = claim.bucket;
        if (bucket == null) {
            countUnknown(-1);
        } else {
            bucket.release(claim.isWithHolder);
            buckets.place(bucket);
        }
        return true;
    }

    LongStream positions() {
        return byAttempt.values().stream().mapToLong(Claim::position);
    }

    private @Nullable Claim take(Delivery delivery) {
        Claim claim = byAttempt.get(delivery.attempt());
        return claim != null && claim.position == delivery.position() ? byAttempt.remove(delivery.attempt()) : null;
    }
}
