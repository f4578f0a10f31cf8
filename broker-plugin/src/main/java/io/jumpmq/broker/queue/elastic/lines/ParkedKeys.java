package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.backlog.Backlog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the other keys of a bucket overtake a key that is parked or has a backlog. The log's index has no keys, so a
 * message's key is examined only when the message is in memory at the head of its shared line. If it cannot be delivered
 * because of its key, it moves to a separate {@link KeyLine}, and never moves back.
 * While very many keys are parked, their lines become {@link PackedMessages}.
 *
 * <p>After each call that changes a bucket, the caller must call {@link Buckets#place} for the lines that it affects.
 */
public final class ParkedKeys {
    /** The measured memory of a key's line. */
    static final int KEY_LINE_BYTES = 450;

    /** The parked lines, by the position of their oldest message. */
    private final TreeMap<Long, KeyLine> byAge = new TreeMap<>();

    private final Map<Long, KeyLine> byHash = new HashMap<>(0);
    private final BiConsumer<KeyLine, BucketEntry> mover;
    private final PackedMessages packed;
    private final BooleanSupplier hasMemory;

    /** The hashes of the parked keys, apart from those that are {@link #packed} or {@link #blocking}. */
    private final Set<Long> parked = new HashSet<>(0);

    /** The buckets of the keys that were parked while there was no memory for their lines, by hash, the earliest first. */
    private final Map<Long, Bucket> blocking = new LinkedHashMap<>();

    private int messages;
    private int blockedBuckets;

    /**
     * Creates an index without parked keys.
     *
     * @param hasMemory whether another key may be parked without stopping its shared line
     * @param mover adds a message to its key's line, after it was removed from the shared line
     */
    ParkedKeys(PackedMessages packed, BooleanSupplier hasMemory, BiConsumer<KeyLine, BucketEntry> mover) {
        this.packed = packed;
        this.hasMemory = hasMemory;
        this.mover = mover;
    }

    public PackedMessages packed() {
        return packed;
    }

    public NavigableMap<Long, KeyLine> byAge() {
        return byAge;
    }

    public long footprint() {
        return (long) byHash.size() * KEY_LINE_BYTES + packed.footprint();
    }

    public int messages() {
        return messages + packed.count();
    }

    public Backlog.Parked figures() {
        return new Backlog.Parked(parked.size() + packed.keys(), messages(), blockedBuckets);
    }

    /** Parks a key that is not parked yet. Without memory, the key stops its whole shared line instead. */
    void park(Bucket bucket, long hash) {
        if (hasMemory.getAsBoolean()) {
            add(bucket, hash);
        } else {
            blocking.put(hash, bucket);
            blockedBuckets += bucket.countBlocking(1);
        }
    }

    private void add(Bucket bucket, long hash) {
        parked.add(hash);
        bucket.countParked(hash, 1);
        setParked(hash, true);
    }

    /** Resumes a parked key that is not packed. Returns whether it was blocking, and so may have stopped a line. */
    boolean unpark(Bucket bucket, long hash) {
        if (blocking.containsKey(hash)) {
            unblock(hash);
            return true;
        }
        parked.remove(hash);
        bucket.countParked(hash, -1);
        setParked(hash, false);
        return false;
    }

    public boolean hasBlockingKeys() {
        return !blocking.isEmpty();
    }

    public boolean isBlocking(long hash) {
        return hasBlockingKeys() && blocking.containsKey(hash);
    }

    /** Lets other keys pass the earliest blocking key, if there is memory for that now. Returns its bucket, or null. */
    @Nullable Bucket stopBlocking() {
        if (blocking.isEmpty() || !hasMemory.getAsBoolean()) {
            return null;
        }
        long hash = blocking.keySet().iterator().next();
        Bucket bucket = unblock(hash);
        add(bucket, hash);
        return bucket;
    }

    /** Packs a parked line whose messages are all paged out. */
    void pack(KeyLine line) {
        packed.pack(line);
        parked.remove(line.hash());
        index(line, true);
    }

    /** Gives a packed key its line back, and returns that; null if the key is not packed, or has no messages. */
    @Nullable KeyLine unpack(Bucket bucket, long hash) {
        if (!bucket.mayHaveParked(hash) || !packed.has(hash)) {
            return null;
        }
        parked.add(hash);
        KeyLine line = packed.unpack(bucket, hash);
        if (line != null) {
            byHash.put(hash, line);
            index(line, true);
        }
        return line;
    }

    private Bucket unblock(long hash) {
        Bucket bucket = Objects.requireNonNull(blocking.remove(hash));
        blockedBuckets += bucket.countBlocking(-1);
        return bucket;
    }

    private void setParked(long hash, boolean isParked) {
        KeyLine line = lineOf(hash);
        if (line != null) {
            index(line, isParked);
        }
    }

    /** A key's own line, whichever tenant has the key; null while the key is packed. */
    public @Nullable KeyLine lineOf(long hash) {
        return byHash.get(hash);
    }

    /** Whether a key is parked, with a line of its own or without. */
    boolean holdsBack(Bucket bucket, long hash) {
        return isParked(bucket, hash) || (bucket.hasBlockingKeys() && blocking.containsKey(hash));
    }

    private boolean isParked(Bucket bucket, long hash) {
        return bucket.mayHaveParked(hash) && (parked.contains(hash) || packed.has(hash));
    }

    /**
     * Moves the messages that block other keys away from the head of a shared line, and finds out whether a key stops it.
     *
     * @param isPerKey whether each key has one delivery at a time; otherwise only parked keys block others
     */
    void clearHead(SharedLine shared, boolean isPerKey) {
        moveAside(shared, isPerKey);
        if (shared.count() > 0 && !shared.mayHideOtherKey() && isParked(shared.bucket(), shared.lastKey())) {
            moveAllAside(shared);
        }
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
        KeyTurns keys = shared.keys();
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
            KeyLine line = openLineOf(shared, head.key(), isParked);
            shared.remove(head.position());
            line.entering(head.position());
            mover.accept(line, head);
            index(line, isParked);
        }
    }

    /** Empties a shared line that has only messages of a parked key, without reading them. They would count as waiting there. */
    private void moveAllAside(SharedLine shared) {
        KeyLine line = openLineOf(shared, shared.lastKey(), true);
        line.entering(shared.pagedOut().size() == 0 ? -1 : shared.pagedOut().last());
        line.markSeen(shared.seen());
        line.pagedOut().takeFrom(shared.pagedOut());
        shared.takeFromMemory(entry -> {
            line.entering(entry.position());
            mover.accept(line, entry);
        });
        index(line, true);
    }

    private KeyLine openLineOf(SharedLine shared, long hash, boolean isParked) {
        unpack(shared.bucket(), hash);
        KeyLine line = shared.openLineOf(hash, isParked);
        byHash.put(hash, line);
        return line;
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
        KeyTurns lines = Objects.requireNonNull(line.shared().keys());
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

    private void count(KeyTurns lines, KeyLine line, int sign) {
        lines.count(line, sign);
        messages += line.isParked() ? sign * line.indexedCount() : 0;
    }
}
