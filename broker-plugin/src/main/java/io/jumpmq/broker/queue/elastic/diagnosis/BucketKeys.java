package io.jumpmq.broker.queue.elastic.diagnosis;

import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Names buckets by a key, because a bucket's number means nothing to an operator. It uses only messages in memory. A
 * key above {@link StuckKey#MAX_KEY_BYTES} names no bucket.
 */
public final class BucketKeys {
    /** How many of a line's oldest messages are compared. */
    private static final int SAMPLED = 64;

    private BucketKeys() {}

    /** For each of the longest lines, the key with the most ready messages, or else one with an unsettled delivery. */
    public static Map<Integer, byte[]> ofLongestLines(
            Buckets all, MessageKeys names, UnackedMessages unacked, List<ElasticSnapshot.Bucket> buckets) {
        Set<Integer> longest = ElasticSnapshot.longest(buckets, ElasticSnapshot.LONGEST_LINES).stream()
                .map(ElasticSnapshot.Bucket::number)
                .collect(Collectors.toSet());
        Map<Integer, byte[]> keys = unsettled(names, unacked, longest::contains);
        all.forEach(bucket -> {
            if (longest.contains(bucket.number())) {
                typicalOf(bucket).ifPresent(entry -> put(keys, bucket.number(), names, entry));
            }
        });
        return keys;
    }

    /** A ready message of the key that has most of them; empty if none is in memory. */
    static Optional<QueueEntry> typicalOf(Bucket bucket) {
        return bucket.lines().stream()
                .filter(line -> line.head() != null)
                .max(Comparator.comparingInt(MessageLine::count))
                .map(BucketKeys::mostFrequent);
    }

    /** For each bucket that waits for a hand-over, a key with an unsettled delivery. */
    public static Map<Integer, byte[]> ofHandOvers(
            MessageKeys names, UnackedMessages unacked, List<ElasticSnapshot.Bucket> buckets) {
        return unsettled(names, unacked, number -> buckets.get(number).waitedMillis() >= 0);
    }

    private static Map<Integer, byte[]> unsettled(MessageKeys names, UnackedMessages unacked, IntPredicate isWanted) {
        Map<Integer, byte[]> keys = new HashMap<>();
        unacked.entries().forEach(entry -> {
            if (entry instanceof BucketEntry own && isWanted.test(own.bucket()) && !keys.containsKey(own.bucket())) {
                put(keys, own.bucket(), names, own);
            }
        });
        return keys;
    }

    private static BucketEntry mostFrequent(MessageLine line) {
        Map<Long, Integer> counts = new HashMap<>();
        List<BucketEntry> sample = new ArrayList<>();
        line.visitInMemory(entry -> sample.size() < SAMPLED && sample.add(entry));
        sample.forEach(entry -> counts.merge(entry.key(), 1, Integer::sum));
        return Collections.max(sample, Comparator.comparingInt(entry -> counts.getOrDefault(entry.key(), 0)));
    }

    private static void put(Map<Integer, byte[]> keys, int bucket, MessageKeys names, QueueEntry entry) {
        byte[] key = names.bytesOf(entry.message());
        if (key.length <= StuckKey.MAX_KEY_BYTES) {
            keys.put(bucket, key);
        }
    }
}
