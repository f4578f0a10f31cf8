package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.Collections;
import java.util.List;

/**
 * The keys that still go to a queue that has left a ring, until it has passed its backlog on.
 *
 * @param ringEpoch the ring's epoch after the queue left
 * @param bucketCount the number of buckets that the ring had with the queue
 * @param buckets those that the queue owned, ascending
 */
public record Detour(Destination queue, long ringEpoch, int bucketCount, List<Integer> buckets) {
    boolean takes(HashAlgorithm algorithm, long hash) {
        return Collections.binarySearch(buckets, algorithm.bucket(hash, bucketCount)) >= 0;
    }
}
