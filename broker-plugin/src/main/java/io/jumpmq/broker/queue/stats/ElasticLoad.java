package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Traffic;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How an elastic queue's recent messages are spread. The measurement starts when its leader does.
 *
 * @param byMember each member's share of the arrivals; of the deliveries if buckets have no owners
 * @param hotKeys the hottest first
 */
public record ElasticLoad(Balance balance, Traffic traffic, Map<String, Double> byMember, List<HotKey> hotKeys) {
    /**
     * A key with a large share of the messages.
     *
     * @param key its first 254 bytes
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record HotKey(byte[] key, int bucket, double share) {}

    /** Each owner's share of the messages under an assignment. */
    public static Map<String, Double> byOwner(Assignment assignment, Traffic traffic) {
        Map<String, Double> loads = new HashMap<>();
        for (int bucket = 0; bucket < assignment.bucketCount(); bucket++) {
            String owner = assignment.ownerOf(bucket);
            if (owner != null) {
                loads.merge(owner, traffic.share(bucket), Double::sum);
            }
        }
        return loads;
    }

    public boolean hasOwners() {
        return balance != Balance.FREE;
    }
}
