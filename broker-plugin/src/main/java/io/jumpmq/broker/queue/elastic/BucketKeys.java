package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.Bucket;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Names buckets by a key, because a bucket's number means nothing to an operator. It uses only messages in memory. A
 * key above {@link StuckKey#MAX_KEY_BYTES} names no bucket.
 */
final class BucketKeys {
    /** How many of a line's oldest messages are compared. */
    private static final int SAMPLED = 64;

    private BucketKeys() {}

    /** For each of the longest lines, the key with the most ready messages, or else one with an unsettled delivery. */
    static Map<Integer, byte[]> ofLongestLines(BucketBacklog ready, UnackedMessages unacked, List<Bucket> buckets) {
        Set<Integer> longest = ElasticSnapshot.longest(buckets, ElasticSnapshot.LONGEST_LINES).stream()
                .map(Bucket::number)
                .collect(Collectors.toSet());
        Map<Integer, byte[]> keys = unsettled(ready, unacked, longest::contains);
        ready.buckets.forEach(bucket -> {
            if (longest.contains(bucket.number)) {
                bucket.lines().stream()
                        .filter(line -> line.head() != null)
                        .max(Comparator.comparingInt(MessageLine::count))
                        .ifPresent(line -> put(keys, bucket.number, ready, mostFrequent(line)));
            }
        });
        return keys;
    }

    /** For each bucket that waits for a hand-over, a key with an unsettled delivery. */
    static Map<Integer, byte[]> ofHandOvers(BucketBacklog ready, UnackedMessages unacked, List<Bucket> buckets) {
        return unsettled(ready, unacked, number -> buckets.get(number).waitedMillis() >= 0);
    }

    private static Map<Integer, byte[]> unsettled(BucketBacklog ready, UnackedMessages unacked, IntPredicate isWanted) {
        Map<Integer, byte[]> keys = new HashMap<>();
        unacked.entries().forEach(entry -> {
            if (entry instanceof BucketEntry own && isWanted.test(own.bucket()) && !keys.containsKey(own.bucket())) {
                put(keys, own.bucket(), ready, own);
            }
        });
        return keys;
    }

    private static BucketEntry mostFrequent(MessageLine line) {
        Map<Long, Integer> counts = new HashMap<>();
        BucketEntry best = Objects.requireNonNull(line.head());
        BucketEntry entry = best;
        for (int sampled = 0; entry != null && sampled < SAMPLED; sampled++, entry = entry.next) {
            if (counts.merge(entry.key, 1, Integer::sum) > counts.getOrDefault(best.key, 0)) {
                best = entry;
            }
        }
        return best;
    }

    private static void put(Map<Integer, byte[]> keys, int bucket, BucketBacklog ready, QueueEntry entry) {
        byte[] key = ready.keyOf(entry.message());
        if (key.length <= StuckKey.MAX_KEY_BYTES) {
            keys.put(bucket, key);
        }
    }
}
