package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.backlog.Backlog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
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
 * <p>After each call that changes a bucket, the caller must call {@link Buckets#place} for the lines that it affects.
 */
public final class ParkedKeys {
    /** The estimated memory of a key's line. A parked key's is counted with the key's other state. */
    private static final int KEY_LINE_BYTES = 450;

    /** The parked lines, by the position of their oldest message. */
    private final TreeMap<Long, KeyLine> byAge = new TreeMap<>();

    private final Map<Long, KeyLine> byHash = new HashMap<>(0);
    private final BiConsumer<KeyLine, BucketEntry> mover;
    private final Set<Long> parked = new HashSet<>(0);

    /**
     * The hashes of the keys that were parked beyond the limit, the earliest first. Each
     * maps to its bucket.
     */
    private final Map<Long, BucketLine> blocking = new LinkedHashMap<>();

    private final int maxKeys;
    private int unparkedLines;
    private int messages;
    private int blockedBuckets;

    /**
     * Creates an index without parked keys.
     *
     * @param mover adds a message to its key's line, after it was removed from the shared line
     */
    ParkedKeys(int maxKeys, BiConsumer<KeyLine, BucketEntry> mover) {
        this.maxKeys = maxKeys;
        this.mover = mover;
    }

    public NavigableMap<Long, KeyLine> byAge() {
        return byAge;
    }

    public long footprint() {
        return (long) unparkedLines * KEY_LINE_BYTES;
    }

    public int messages() {
        return messages;
    }

    public Backlog.Parked figures() {
        return new Backlog.Parked(parked.size(), messages, blockedBuckets);
    }

    /** Parks a key that is not parked yet. Beyond the limit on parked keys, the key stops its whole shared line instead. */
    void park(BucketLine bucket, long hash) {
        if (parked.size() >= maxKeys) {
            blocking.put(hash, bucket);
            blockedBuckets += bucket.countBlocking(1);
        } else {
            add(bucket, hash);
        }
    }

    private void add(BucketLine bucket, long hash) {
        parked.add(hash);
        bucket.countParked(hash, 1);
        setParked(hash, true);
    }

    /**
     * Resumes a parked key. Another key that was parked beyond the limit, and so stopped its shared line, may then take
     * its place. Returns the buckets in which a line is no longer stopped.
     */
    List<BucketLine> unpark(BucketLine bucket, long hash) {
        if (blocking.containsKey(hash)) {
            return List.of(unblock(hash));
        }
        parked.remove(hash);
        bucket.countParked(hash, -1);
        setParked(hash, false);
        return blocking.isEmpty() || parked.size() >= maxKeys
                ? List.of()
                : stopBlocking(blocking.keySet().iterator().next());
    }

    /** Lets other keys pass a key that was parked beyond the limit. Returns its bucket, or none if it was not. */
    List<BucketLine> stopBlocking(long hash) {
        if (!blocking.containsKey(hash)) {
            return List.of();
        }
        BucketLine bucket = unblock(hash);
        add(bucket, hash);
        return List.of(bucket);
    }

    private BucketLine unblock(long hash) {
        BucketLine bucket = Objects.requireNonNull(blocking.remove(hash));
        blockedBuckets += bucket.countBlocking(-1);
        return bucket;
    }

    private void setParked(long hash, boolean isParked) {
        KeyLine line = lineOf(hash);
        if (line != null) {
            index(line, isParked);
        }
    }

    /** A key's own line, whichever tenant has the key. */
    public @Nullable KeyLine lineOf(long hash) {
        return byHash.get(hash);
    }

    /** Whether a key is parked, within the limit or beyond it. */
    boolean holdsBack(BucketLine bucket, long hash) {
        return isParked(bucket, hash) || (bucket.hasBlockingKeys() && blocking.containsKey(hash));
    }

    private boolean isParked(BucketLine bucket, long hash) {
        return bucket.mayHaveParked(hash) && parked.contains(hash);
    }

    /**
     * Moves the messages that block other keys away from the head of a shared line, and finds out whether a key stops it.
     *
     * @param isPerKey whether each key has one delivery at a time; otherwise only parked keys block others
     */
    void clearHead(SharedLine shared, boolean isPerKey) {
        moveAside(shared, isPerKey);
        shared.setBlockedBy(shared.bucket().hasBlockingKeys() ? blockingKeyOf(shared) : null);
    }

    /** A line stays stopped if the message is paged out, so that it is not loaded again and again. */
    private @Nullable Long blockingKeyOf(SharedLine shared) {
        BucketEntry head = shared.head();
        if (shared.blockedBy() != null && blocking.containsKey(shared.blockedBy())) {
            return shared.blockedBy();
        } else if (head != null && blocking.containsKey(head.key())) {
            return head.key();
        }
        KeyLines keys = shared.keys();
        return keys == null
                ? null
                : keys.byHash().keySet().stream()
                        .filter(blocking::containsKey)
                        .findFirst()
                        .orElse(null);
    }

    private void moveAside(SharedLine shared, boolean isPerKey) {
        for (BucketEntry head = shared.head(); head != null; head = shared.head()) {
            boolean isParked = isParked(shared.bucket(), head.key());
            if (!isParked && !(isPerKey && shared.isBlockedBy(head))) {
                return;
            }
            KeyLine line = shared.openLineOf(head.key(), isParked);
            byHash.put(line.hash(), line);
            shared.remove(head.position());
            line.entering(head.position());
            mover.accept(line, head);
            index(line, isParked);
        }
    }

    /**
     * Reindexes a line that has gained or lost messages. A line that was already discarded is ignored, since a load may
     * finish after that.
     */
    void changed(KeyLine line) {
        if (line.shared().lineOf(line.hash()) == line) {
            index(line, line.isParked());
        }
    }

    private void index(KeyLine line, boolean isParked) {
        KeyLines lines = Objects.requireNonNull(line.shared().keys());
        boolean moves = isParked != line.isParked() || line.headPosition() != line.indexedHead();
        count(lines, line, -1);
        if (moves && line.isParked()) {
            byAge.remove(line.indexedHead());
        } else if (moves) {
            lines.leave(line);
        }
        line.indexed(isParked);
        count(lines, line, 1);
        if (line.count() == 0) {
            line.shared().closeLineOf(line.hash());
            byHash.remove(line.hash());
        } else if (moves && isParked) {
            byAge.put(line.indexedHead(), line);
        } else if (moves) {
            lines.enter(line);
        }
    }

    private void count(KeyLines lines, KeyLine line, int sign) {
        lines.count(line, sign);
        messages += line.isParked() ? sign * line.indexedCount() : 0;
        unparkedLines += line.isParked() ? 0 : sign * Integer.signum(line.indexedCount());
    }
}
