package io.jumpmq.cluster;

import io.jumpmq.cluster.ReplacedLeaderInvariant.Replaced;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts each job's deliveries without the redelivered flag. A replaced leader and its successor cannot know what the other
 * delivers, so each answers for its own deliveries, and for those from before the replacement.
 */
final class UnflaggedDeliveries {
    /** @param leader null unless a replaced leader may have sent it */
    private record Delivery(long millis, @Nullable Replaced leader) {
        boolean isKnownTo(@Nullable Replaced other) {
            return leader == other || (leader == null && millis < other.sinceMillis);
        }
    }

    private final Map<Job, List<Delivery>> deliveries = new HashMap<>();

    /** Adds a delivery, and returns how many of this job its leader answers for. */
    int add(Job job, @Nullable Replaced leader, long nowMillis) {
        List<Delivery> all = deliveries.computeIfAbsent(job, unused -> new ArrayList<>(1));
        all.add(new Delivery(nowMillis, leader));
        return (int) all.stream().filter(delivery -> delivery.isKnownTo(leader)).count();
    }
}
