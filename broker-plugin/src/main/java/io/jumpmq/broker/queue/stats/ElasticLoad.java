package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.ring.Traffic;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How an elastic queue's recent messages are spread over its buckets, members and keys. The measurement restarts with
 * each new leader.
 *
 * @param byMember each member's share of the arrivals, or of the deliveries if buckets have no owners. A member without
 *     any is left out
 * @param hotKeys the hottest first
 */
public record ElasticLoad(Balance balance, Traffic traffic, Map<String, Double> byMember, List<HotKey> hotKeys) {
    /**
     * A key with a large share of the messages.
     *
     * @param key its first 256 bytes; null if the user may not read it
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record HotKey(byte @Nullable [] key, int bucket, double share) {}

    public boolean hasOwners() {
        return balance != Balance.FREE;
    }
}
