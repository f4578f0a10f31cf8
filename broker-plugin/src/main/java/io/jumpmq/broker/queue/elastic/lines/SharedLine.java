package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.RankedLine;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The line that the keys of one tenant share in one bucket. Every message enters it. A message that would block other keys
 * at its head moves to a {@link KeyLine}, which stays part of this line: members choose among shared lines, and the shared
 * line chooses among its parts.
 */
public final class SharedLine extends MessageLine {
    private final Bucket bucket;
    private final TenantBacklog tenant;
    private final RankedLine ranked;

    // The other tenants' lines of the bucket.
    private @Nullable SharedLine previousInBucket;
    private @Nullable SharedLine nextInBucket;

    /** Null unless one of its keys has a line of its own. */
    private @Nullable KeyTurns keys;

    private @Nullable MessageLine next;

    /** The key that stops it because there was no memory to park that key apart; null if there is none. */
    private @Nullable Long blockedBy;

    /** The number of its messages when its tenant last counted them. */
    private int counted;

    private boolean isDiscarded;
    private boolean isSearched;

    /**
     * All its messages from this position on have {@link #lastKey}. No other key waits behind them, so they need not be
     * read or moved while that key is busy.
     */
    private long oneKeyFrom;

    private long lastKey;
    private long lastPosition = -1;

    // The key of the message that it delivered last, and the position of the one that followed it.
    private long servedKey;
    private long successor = -1;

    /** Creates a line, and links it before the others of its bucket. */
    SharedLine(Bucket bucket, TenantBacklog tenant, int id) {
        this.bucket = bucket;
        this.tenant = tenant;
        this.ranked = new RankedLine(id);
        this.nextInBucket = bucket.first();
        if (nextInBucket != null) {
            nextInBucket.previousInBucket = this;
        }
        bucket.setFirst(this);
    }

    /** Removes it from its bucket. It keeps its successor, because a loop over the bucket's lines may be at this one. */
    void discard() {
        isDiscarded = true;
        if (previousInBucket == null) {
            bucket.setFirst(nextInBucket);
        } else {
            previousInBucket.nextInBucket = nextInBucket;
        }
        if (nextInBucket != null) {
            nextInBucket.previousInBucket = previousInBucket;
        }
    }

    boolean isDiscarded() {
        return isDiscarded;
    }

    @Override
    public SharedLine shared() {
        return this;
    }

    public Bucket bucket() {
        return bucket;
    }

    public TenantBacklog tenant() {
        return tenant;
    }

    public RankedLine ranked() {
        return ranked;
    }

    @Nullable SharedLine nextInBucket() {
        return nextInBucket;
    }

    // Its messages.

    /** Notes the key of a message that enters it. */
    void entering(BucketEntry entry) {
        if (entry.key() != lastKey && entry.position() >= oneKeyFrom) {
            oneKeyFrom = Math.max(entry.position(), lastPosition + 1);
            lastKey = entry.key();
        }
        lastPosition = Math.max(lastPosition, entry.position());
    }

    /** Notes that the keys of its messages up to this position are unknown. */
    public void recovered(long last) {
        lastPosition = last;
        oneKeyFrom = last + 1;
    }

    /** The number of its ready messages, with those in the lines of keys that are not parked. */
    int unparkedCount() {
        return count() + (keys == null ? 0 : keys.unparkedMessages());
    }

    /** The same, but 0 if they wait because of their tenant's pause or limit, and so are not lag. */
    int lagCount() {
        return tenant.isRestrained() ? 0 : unparkedCount();
    }

    int totalCount() {
        return unparkedCount() + (keys == null ? 0 : keys.parkedMessages());
    }

    /** Returns by how much {@link #totalCount} has grown since the last call. */
    int recount() {
        int before = counted;
        counted = totalCount();
        return counted - before;
    }

    // Its parts.

    @Nullable KeyTurns keys() {
        return keys;
    }

    public @Nullable KeyLine lineOf(long key) {
        return keys == null ? null : keys.byHash().get(key);
    }

    /** Finds or adds a key's own line. */
    KeyLine openLineOf(long key, boolean isParked) {
        keys = keys == null ? new KeyTurns(this) : keys;
        return keys.byHash().computeIfAbsent(key, hash -> new KeyLine(this, hash, isParked));
    }

    void closeLineOf(long key) {
        Objects.requireNonNull(keys).byHash().remove(key);
        keys = keys.byHash().isEmpty() ? null : keys;
    }

    /** A copy of the list of its parts. */
    List<MessageLine> parts() {
        return keys == null
                ? List.of(this)
                : Stream.<MessageLine>concat(Stream.of(this), keys.byHash().values().stream())
                        .toList();
    }

    /** Its parts that are not parked, in the order of their turns. */
    public Collection<MessageLine> unparkedParts() {
        return keys == null ? List.of(this) : keys.turns();
    }

    /** The part with the oldest message of a key that is not parked. */
    public MessageLine front() {
        return keys == null ? this : keys.front(this);
    }

    /** The part whose first message may be delivered now. There must be one; {@link Buckets#place} sets it. */
    public MessageLine next() {
        return Objects.requireNonNull(next);
    }

    void setNext(@Nullable MessageLine part) {
        next = part;
    }

    @Nullable Long blockedBy() {
        return blockedBy;
    }

    void setBlockedBy(@Nullable Long key) {
        blockedBy = key;
    }

    /** Whether a parked key stops it. */
    public boolean isBlocked() {
        return blockedBy != null || bucket.isBlocked();
    }

    /** Whether its oldest message cannot be read, or a key blocks it. */
    public boolean isStopped() {
        return isBlocked() || front().isAtUnreadable();
    }

    // The remaining methods apply where each key has one delivery at a time.

    /** Whether its messages are not known to have all the same key. */
    public boolean mayHideOtherKey() {
        return headPosition() < oneKeyFrom;
    }

    /** The key of all its messages, unless it {@linkplain #mayHideOtherKey may hide another}. */
    long lastKey() {
        return lastKey;
    }

    /** Sets whether loads read on in it by themselves, to find another key. Returns whether that has changed. */
    public boolean setSearched(boolean on) {
        boolean changes = on != isSearched;
        isSearched = on;
        return changes;
    }

    /** Whether its keys' lines need not leave it a turn, because the search has not yet found a message for that. */
    boolean awaitsSearch() {
        return isSearched && head() == null;
    }

    /**
     * Whether this message, which is at its head, blocks other keys. It does if it must wait for an earlier one of its key,
     * or would have had to if it had been in memory when that was delivered.
     */
    boolean isBlockedBy(BucketEntry head) {
        return mayHideOtherKey() && (mustWait(head.key()) || (head.position() == successor && head.key() == servedKey));
    }

    private boolean mustWait(long key) {
        return bucket.isInFlight(key) || lineOf(key) != null;
    }

    /** The part whose turn it is, among those whose first message may be delivered; null if there is none. */
    @Nullable MessageLine nextInTurn(long gate) {
        return keys != null ? keys.nextInTurn(this, gate) : mayDeliver(this, gate) ? this : null;
    }

    boolean mayDeliver(MessageLine part, long gate) {
        return part.headPosition() < gate && !part.isAtUnreadable() && !awaitsOwnKey(part);
    }

    boolean awaitsOwnKey(MessageLine part) {
        return part instanceof KeyLine own
                ? bucket.isInFlight(own.hash())
                : headPosition() >= oneKeyFrom && mustWait(lastKey);
    }

    /** Ends the turn of a part from which a message of this key has been removed. */
    public void endTurn(MessageLine part, long key) {
        if (part == this) {
            servedKey = key;
            successor = headPosition();
        }
        if (keys != null) {
            keys.endTurn(part);
        }
    }
}
