package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.BucketLine;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps buckets with the consumers that have unsettled deliveries from an earlier leader, although this leader lacks those
 * messages. The methods implement those of {@code Feed} with similar names.
 */
final class ClaimedBuckets {
    private record Claim(BucketLine line, long position, boolean isWithHolder) {}

    private final Buckets buckets;
    private final Map<Integer, Claim> byAttempt = new HashMap<>();
    private int lastAttempt = Resumed.GONE;

    ClaimedBuckets(Buckets buckets) {
        this.buckets = buckets;
    }

    int hold(BucketLine line, long position, @Nullable QueueConsumer consumer) {
        byAttempt.put(--lastAttempt, new Claim(line, position, line.hold(consumer, position)));
        buckets.place(line);
        return lastAttempt;
    }

    int keep(Delivery delivery) {
        Claim claim = take(delivery);
        if (claim == null) {
            return Resumed.REFUSED;
        }
        byAttempt.put(--lastAttempt, claim);
        return lastAttempt;
    }

    void release(Delivery delivery) {
        Claim claim = take(delivery);
        if (claim != null) {
            claim.line.release(claim.isWithHolder);
            buckets.place(claim.line);
        }
    }

    private @Nullable Claim take(Delivery delivery) {
        Claim claim = byAttempt.get(delivery.attempt());
        return claim != null && claim.position == delivery.position() ? byAttempt.remove(delivery.attempt()) : null;
    }
}
