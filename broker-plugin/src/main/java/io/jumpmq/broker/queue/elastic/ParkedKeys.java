package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.port.KeyOperations;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets the other keys of a bucket overtake a key that is parked or has a backlog. The log's index has no keys, so a
 * message's key is examined only when the message is in memory at the head of its shared line. If it cannot be delivered
 * because of its key, it moves to a separate {@link KeyLine}, and never moves back.
 *
 * <p>After each call that changes a bucket, the caller must call {@link Buckets#place} for it.
 */
final class ParkedKeys {
    /** The parked lines, by the position of their oldest message. */
    final TreeMap<Long, KeyLine> byAge = new TreeMap<>();

    private final BiConsumer<KeyLine, BucketEntry> mover;
    private final Set<Long> parked = new HashSet<>(0);

    /**
     * The hashes of the keys that were parked beyond {@link KeyOperations#MAX_PARKED_KEYS}, the earliest first. Each
     * maps to its bucket.
     */
    private final Map<Long, BucketLine> blocking = new LinkedHashMap<>();

    int maxKeys = KeyOperations.MAX_PARKED_KEYS;
    private int messages;
    private int blockedBuckets;

    /**
     * Creates an index without parked keys.
     *
     * @param mover adds a message to its key's line, after it was removed from the shared line
     */
    ParkedKeys(BiConsumer<KeyLine, BucketEntry> mover) {
        this.mover = mover;
    }

    Backlog.Parked figures() {
        return new Backlog.Parked(parked.size(), messages, blockedBuckets);
    }

    /** Parks a key that is not parked yet. Beyond the limit on parked keys, the key stops its whole shared line instead. */
    void park(BucketLine bucket, long hash) {
        if (parked.size() == maxKeys) {
            blocking.put(hash, bucket);
            blockedBuckets += bucket.blockingKeys++ == 0 ? 1 : 0;
            return;
        }
        parked.add(hash);
        bucket.parkedKeys++;
        bucket.parkedBits |= 1L << hash;
        setParked(bucket, hash, true);
    }

    /**
     * Resumes a parked key. Another key that was parked beyond the limit, and so stopped its shared line, may then take
     * its place. Returns that key's bucket, or null if there is none.
     */
    @Nullable BucketLine unpark(BucketLine bucket, long hash) {
        if (blocking.containsKey(hash)) {
            unblock(hash);
            return null;
        }
        parked.remove(hash);
        bucket.parkedBits = --bucket.parkedKeys == 0 ? 0 : bucket.parkedBits;
        setParked(bucket, hash, false);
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

    private void setParked(BucketLine bucket, long hash, boolean isParked) {
        KeyLine line = lineOf(bucket, hash);
        if (line != null) {
            index(line, isParked);
        }
    }

    /** A key's own line, whichever tenant has the key. */
    static @Nullable KeyLine lineOf(BucketLine bucket, long hash) {
        KeyLine line = null;
        for (SharedLine shared = bucket.first; shared != null && line == null; shared = shared.nextInBucket) {
            line = shared.lineOf(hash);
        }
        return line;
    }

    /** Whether a key is parked, within the limit or beyond it. */
    boolean holdsBack(BucketLine bucket, long hash) {
        return isParked(bucket, hash) || (bucket.blockingKeys > 0 && blocking.containsKey(hash));
    }

    private boolean isParked(BucketLine bucket, long hash) {
        return (bucket.parkedBits & (1L << hash)) != 0 && parked.contains(hash);
    }

    /**
     * Moves the messages that block other keys away from the head of a shared line, and finds out whether a key stops it.
     *
     * @param isPerKey whether each key has one delivery at a time; otherwise only parked keys block others
     */
    void clearHead(SharedLine shared, boolean isPerKey) {
        moveAside(shared, isPerKey);
        shared.blockedBy = shared.bucket.blockingKeys == 0 ? null : blockingKeyOf(shared);
    }

    /** A line stays stopped if the message is paged out, so that it is not loaded again and again. */
    private @Nullable Long blockingKeyOf(SharedLine shared) {
        BucketEntry head = shared.head();
        if (shared.blockedBy != null && blocking.containsKey(shared.blockedBy)) {
            return shared.blockedBy;
        } else if (head != null && blocking.containsKey(head.key)) {
            return head.key;
        }
        return shared.keys == null
                ? null
                : shared.keys.byHash.keySet().stream()
                        .filter(blocking::containsKey)
                        .findFirst()
                        .orElse(null);
    }

    private void moveAside(SharedLine shared, boolean isPerKey) {
        for (BucketEntry head = shared.head(); head != null; head = shared.head()) {
            boolean isParked = isParked(shared.bucket, head.key);
            if (!isParked && !(isPerKey && shared.isBlockedBy(head))) {
                return;
            }
            KeyLines lines = shared.keys == null ? new KeyLines(shared) : shared.keys;
            shared.keys = lines;
            KeyLine line = lines.byHash.computeIfAbsent(head.key, hash -> new KeyLine(shared, hash));
            shared.remove(head.position());
            line.lastMoved = Math.max(line.lastMoved, head.position());
            line.isParked = isParked;
            mover.accept(line, head);
            index(line, isParked);
        }
    }

    /**
     * Reindexes a line that has gained or lost messages. A line that was already discarded is ignored, since a load may
     * finish after that.
     */
    void changed(KeyLine line) {
        if (line.shared().lineOf(line.hash) == line) {
            index(line, line.isParked);
        }
    }

    private void index(KeyLine line, boolean isParked) {
        KeyLines lines = Objects.requireNonNull(line.shared().keys);
        count(lines, line.isParked, -line.indexedCount);
        count(lines, isParked, line.count());
        line.indexedCount = line.count();
        if (isParked != line.isParked || line.headPosition() != line.indexedHead) {
            (line.isParked ? byAge : lines.unparked).remove(line.indexedHead);
            line.isParked = isParked;
            line.indexedHead = line.headPosition();
            if (line.count() > 0) {
                (isParked ? byAge : lines.unparked).put(line.indexedHead, line);
            }
            if (line.count() > 0 && !isParked) {
                lines.turns.add(line);
            } else {
                lines.turns.remove(line);
            }
        }
        if (line.count() == 0) {
            lines.byHash.remove(line.hash);
            line.shared().keys = lines.byHash.isEmpty() ? null : lines;
        }
    }

    private void count(KeyLines lines, boolean areParked, int added) {
        if (areParked) {
            lines.parkedMessages += added;
            messages += added;
        } else {
            lines.unparkedMessages += added;
        }
    }
}
