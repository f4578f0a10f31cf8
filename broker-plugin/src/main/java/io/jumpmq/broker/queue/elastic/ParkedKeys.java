package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets the other keys of a bucket overtake a parked key. The log's index has no keys, so a message's key is examined
 * only when the message is in memory at the head of its bucket's shared line. If the key is parked, the message moves
 * to a separate {@link KeyLine}. It never moves back: when the key resumes, the bucket delivers from both lines in the
 * order of positions.
 *
 * <p>After each call that changes a bucket, the caller must call {@link Buckets#place} for it.
 */
final class ParkedKeys {
    /** The parked lines that have messages, by the position of their oldest. */
    final TreeMap<Long, KeyLine> byAge = new TreeMap<>();

    private final MessageKeys keys;
    private final BiConsumer<KeyLine, BucketEntry> mover;

    /**
     * The hashes of the keys that were parked beyond {@link KeyOperations#MAX_PARKED_KEYS}, the earliest first. Each
     * maps to the bucket that it blocks.
     */
    private final Map<Long, BucketLine> blocking = new LinkedHashMap<>();

    private int count;
    private int messages;
    private int blockedBuckets;

    /**
     * Creates an index without parked keys.
     *
     * @param mover adds a message to its key's line, after it was removed from the bucket's shared line
     */
    ParkedKeys(MessageKeys keys, BiConsumer<KeyLine, BucketEntry> mover) {
        this.keys = keys;
        this.mover = mover;
    }

    Backlog.Parked figures() {
        return new Backlog.Parked(count, messages, blockedBuckets);
    }

    /**
     * Parks a key that is not parked yet. Beyond the limit on parked keys, the key gets no line and blocks its whole
     * bucket.
     */
    void park(BucketLine bucket, long hash) {
        if (count == KeyOperations.MAX_PARKED_KEYS) {
            blocking.put(hash, bucket);
            blockedBuckets += bucket.blockingKeys++ == 0 ? 1 : 0;
            return;
        }
        bucket.parkedBits = (bucket.keys == null ? 0 : bucket.parkedBits) | (1L << hash);
        KeyLines lines = Objects.requireNonNullElseGet(bucket.keys, KeyLines::new);
        bucket.keys = lines;
        bucket.passed = -1;
        count++;
        index(lines.byHash.computeIfAbsent(hash, unused -> new KeyLine(bucket, hash)), true);
    }

    /**
     * Resumes a parked key. Another key that was parked beyond the limit, and so blocked its whole bucket, may then get
     * a line of its own. Returns that key's bucket, or null if there is none.
     */
    @Nullable BucketLine unpark(BucketLine bucket, long hash) {
        if (blocking.containsKey(hash)) {
            unblock(hash);
            return null;
        }
        count--;
        index(Objects.requireNonNull(bucket.lineOf(hash)), false);
        if (blocking.isEmpty()) {
            return null;
        }
        long next = blocking.keySet().iterator().next();
        BucketLine unblocked = unblock(next);
        park(unblocked, next);
        return unblocked;
    }

    private BucketLine unblock(long hash) {
        BucketLine bucket = Objects.requireNonNull(blocking.remove(hash));
        blockedBuckets -= --bucket.blockingKeys == 0 ? 1 : 0;
        return bucket;
    }

    /** The line of a message's key, if that is parked. */
    @Nullable KeyLine lineFor(BucketLine bucket, QueueEntry entry) {
        if (bucket.keys == null || bucket.passed == entry.position()) {
            return null;
        }
        long hash = keys.hashOf(entry.message());
        KeyLine line = (bucket.parkedBits & (1L << hash)) == 0 ? null : bucket.lineOf(hash);
        if (line != null && line.isParked) {
            return line;
        }
        bucket.passed = entry.position();
        return null;
    }

    /** Moves the messages of parked keys away from the head of a bucket's shared line. */
    void clearHead(BucketLine bucket) {
        for (BucketEntry head = bucket.shared.head(); head != null; head = bucket.shared.head()) {
            KeyLine line = lineFor(bucket, head);
            if (line == null) {
                return;
            }
            bucket.shared.remove(head.position());
            mover.accept(line, head);
            changed(line);
        }
    }

    /**
     * Reindexes a line that has gained or lost messages. A line that was already discarded is ignored, since a load may
     * finish after that.
     */
    void changed(KeyLine line) {
        if (line.bucket.lineOf(line.hash) == line) {
            index(line, line.isParked);
        }
    }

    private void index(KeyLine line, boolean isParked) {
        KeyLines lines = Objects.requireNonNull(line.bucket.keys);
        count(line.bucket, line.isParked, -line.indexedCount);
        count(line.bucket, isParked, line.count());
        line.indexedCount = line.count();
        if (isParked != line.isParked || line.headPosition() != line.indexedHead) {
            (line.isParked ? byAge : lines.resumed).remove(line.indexedHead);
            line.isParked = isParked;
            line.indexedHead = line.headPosition();
            if (line.count() > 0) {
                (isParked ? byAge : lines.resumed).put(line.indexedHead, line);
            }
        }
        if (line.count() == 0 && !isParked) {
            lines.byHash.remove(line.hash);
            line.bucket.keys = lines.byHash.isEmpty() ? null : lines;
        }
    }

    private void count(BucketLine bucket, boolean areParked, int added) {
        if (areParked) {
            Objects.requireNonNull(bucket.keys).parkedMessages += added;
            messages += added;
        } else {
            bucket.resumedMessages += added;
        }
    }
}
