package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the messages of an elastic queue's keys, for operators. */
public final class KeyLookup {
    private final BucketBacklog ready;

    public KeyLookup(BucketBacklog ready) {
        this.ready = ready;
    }

    /** Visits the ready messages in memory that may belong to the key with this hash. */
    public void forEachHeld(long hash, Consumer<QueueEntry> visitor) {
        linesOf(hash).forEach(line -> line.forEachInMemory(visitor));
    }

    /**
     * The position of the next paged-out message that may belong to the key with this hash; {@link Long#MAX_VALUE} if
     * there is none.
     */
    public long nextPagedOut(long hash, long position) {
        return linesOf(hash)
                .mapToLong(line -> line.pagedOut.after(position))
                .min()
                .orElseThrow();
    }

    private Stream<MessageLine> linesOf(long hash) {
        BucketLine bucket = ready.buckets.lineOfKey(hash);
        return Stream.concat(Stream.of(bucket.shared), Stream.ofNullable(bucket.lineOf(hash)));
    }

    /**
     * Counts the ready messages of the keys with these hashes. The log's index has no keys, so a paged-out message
     * counts only if the queue has already read its key and moved it to a {@link KeyLine}.
     */
    public Map<Long, Integer> countReady(List<Long> hashes) {
        Map<Long, Integer> counts = new HashMap<>();
        Set<BucketLine> buckets = new HashSet<>();
        for (long hash : hashes) {
            BucketLine bucket = ready.buckets.lineOfKey(hash);
            KeyLine own = bucket.lineOf(hash);
            counts.put(hash, own == null ? 0 : own.count());
            buckets.add(bucket);
        }
        for (BucketLine bucket : buckets) {
            bucket.shared.forEachInMemory(entry ->
                    counts.computeIfPresent(ready.messageKeys.hashOf(entry.message()), (hash, count) -> count + 1));
        }
        return counts;
    }

    /**
     * Counts the paged-out messages that {@link #countReady} leaves out, and that may belong to the key with this hash.
     */
    public int countUnread(long hash) {
        return ready.buckets.lineOfKey(hash).shared.pagedOut.size();
    }

    /** The hashes of the parked keys that have a message before a position. */
    public Stream<Long> parkedBefore(long position) {
        return ready.buckets.parked.byAge.headMap(position).values().stream().map(line -> line.hash);
    }

    /**
     * A lower bound for the positions of ready messages of keys that are not parked; {@link Long#MAX_VALUE} if there
     * are none.
     */
    public long firstUnparkedPosition() {
        return ready.buckets.byAge.firstPosition();
    }

    /**
     * Whether an unsettled delivery probably waits for its turn in a consumer's prefetch: within this period, the
     * consumer has acknowledged an earlier delivery, and it has acknowledged no later one.
     */
    public static boolean waitsInPrefetch(QueueEntry entry, long periodMillis, long nowMillis) {
        ElasticMember member = ElasticMember.of(entry.consumer());
        return member != null
                && member.pace.hasAcknowledgedSince(nowMillis - periodMillis + 1)
                && !member.pace.hasPassed(nowMillis - entry.unsettledMillis(nowMillis));
    }

    /** A consumer's member id; in a plain queue, its tag. */
    public static String nameOf(QueueConsumer consumer) {
        ElasticMember member = ElasticMember.of(consumer);
        return member == null ? consumer.tag() : member.id;
    }
}
