package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingState;
import java.util.Collections;
import java.util.List;

/**
 * The buckets whose keys are still routed to a retiring queue, which has left the ring, until it has moved its backlog
 * to the other queues.
 *
 * @param ringEpoch the ring's epoch after the queue left
 * @param bucketCount the number of buckets that the ring had before the queue left
 * @param buckets the buckets that the queue owned, ascending
 */
public record Detour(Destination queue, long ringEpoch, int bucketCount, List<Integer> buckets) {
    boolean takes(RingState<?> ring, long hash) {
        return Collections.binarySearch(buckets, ring.algorithm().bucket(hash, ring.seed(), bucketCount)) >= 0;
    }
}
