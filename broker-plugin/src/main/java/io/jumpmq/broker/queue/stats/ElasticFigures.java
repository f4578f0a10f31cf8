package io.jumpmq.broker.queue.stats;

import io.jumpmq.metrics.QueueEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An elastic queue's statistics. The counters start at 0 with each new leader.
 *
 * @param members the number of members, including those that have lost their last consumer but still keep their buckets
 * @param bucketsMoved how often a bucket went from one member to another
 * @param bucketsWaiting the buckets that an earlier owner still holds
 * @param waitingSinceMillis when the longest of these hand-overs began; {@link Long#MAX_VALUE} if none waits
 * @param largestBacklog the most ready messages of one member
 * @param withoutKey how many published messages had no key
 * @param crowdedBucket the bucket that received nearly all recent messages; -1 if there is none
 * @param heldBuckets the buckets that wait as a whole, because the node has no memory for their parked keys
 * @param troubleSinceMillis since when the queue has not kept up; meaningless while it does, apart from stuck keys. It
 *     starts again when the queue loses its last consumer, and when it gets a first one
 * @param oldestMillis the age of the oldest ready or unsettled message, stuck or not, at the last review
 * @param pause null unless an operator has paused the whole queue
 * @param outage null unless all keys fail
 * @param tenants null unless the queue has tenants
 * @param keyChange null unless a change of the queue's key or tenant is still taking effect
 */
public record ElasticFigures(
        int members,
        long bucketsMoved,
        int bucketsWaiting,
        long waitingSinceMillis,
        int largestBacklog,
        long withoutKey,
        int crowdedBucket,
        int heldBuckets,
        List<QueueEvent.ConsumerWarning> warnings,
        Verdict verdict,
        long troubleSinceMillis,
        long oldestMillis,
        Failures failures,
        @Nullable PausePeriod pause,
        @Nullable OutageFigures outage,
        @Nullable TenantFigures tenants,
        @Nullable KeyChangeFigures keyChange) {

    public long longestWaitMillis(long nowMillis) {
        return Math.max(0, nowMillis - waitingSinceMillis);
    }
}
