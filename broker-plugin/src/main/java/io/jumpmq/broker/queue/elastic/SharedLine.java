package io.jumpmq.broker.queue.elastic;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The line that the keys of one bucket share; in a queue with tenants, the keys of one tenant in that bucket. Every
 * message enters it. A message that would block other keys at its head moves to a {@link KeyLine}, which stays part of
 * this line: members choose among shared lines, and the shared line chooses among its parts.
 */
final class SharedLine extends MessageLine {
    /** The id of a line that has been discarded. */
    static final int DISCARDED = -1;

    final BucketLine bucket;

    /** Null unless the queue has tenants. */
    final @Nullable TenantBacklog tenant;

    /** Identifies it in the heaps. Without tenants, it is the bucket's number. */
    int id;

    // The other tenants' lines of the bucket.
    @Nullable SharedLine previousInBucket;

    @Nullable SharedLine nextInBucket;

    /** Null unless one of its keys has a line of its own. */
    @Nullable KeyLines keys;

    /** The part whose first message may be delivered now; null if there is none. {@link Buckets#place} sets it. */
    @Nullable MessageLine next;

    /** The heap of its owner's deliverable lines that contains it; null if no message may be delivered now. */
    @Nullable BucketHeap heap;

    // The numbers of messages that were last added to the counts of its bucket and owner, and of its tenant.
    int counted;
    int countedForTenant;

    // Its place in the order in which its owner's lines deliver; the lowest goes first. See {@link BucketRanks}.
    long rank;
    long rankedHead = PositionLine.NONE;

    @Nullable ElasticMember rankedFor;

    /** The key that stops it because it was parked beyond the limit on parked keys; null if there is none. */
    @Nullable Long blockedBy;

    /** Whether it waits until its tenant may deliver again; see {@link TenantRestraints}. */
    boolean awaitsTenant;

    /** Whether its next message goes before the lines that wait for its tenant. */
    boolean isReleased;

    /** False if the latest message came from a key's line, and not from this line itself. */
    boolean hadLastTurn = true;

    // All its messages from the first position on have this key. So no other key waits behind them, and they need not
    // be
    // read or moved while that key is busy.
    private long oneKeyFrom;
    private long lastKey;
    private long lastPosition = -1;

    SharedLine(BucketLine bucket, @Nullable TenantBacklog tenant, int id) {
        this.bucket = bucket;
        this.tenant = tenant;
        this.id = id;
    }

    @Override
    SharedLine shared() {
        return this;
    }

    /** Notes the key of a message that enters it. */
    void entering(BucketEntry entry) {
        if (entry.key != lastKey && entry.position() >= oneKeyFrom) {
            oneKeyFrom = Math.max(entry.position(), lastPosition + 1);
            lastKey = entry.key;
        }
        lastPosition = Math.max(lastPosition, entry.position());
    }

    /** Notes that the keys of its messages up to this position are unknown. */
    void recovered(long last) {
        lastPosition = last;
        oneKeyFrom = last + 1;
    }

    /** The number of its ready messages, with those in the lines of keys that are not parked. */
    int unparkedCount() {
        return count() + (keys == null ? 0 : keys.unparkedMessages);
    }

    int totalCount() {
        return unparkedCount() + (keys == null ? 0 : keys.parkedMessages);
    }

    /** Whether its messages wait because of their tenant's pause or limit, and so are not lag. */
    boolean isRestrained() {
        return tenant != null && tenant.isRestrained;
    }

    /** Ends its wait for its tenant, and lets its next message go before the lines that still wait. */
    void release() {
        if (tenant != null) {
            tenant.waiting.remove(this);
            awaitsTenant = false;
            isReleased = true;
        }
    }

    /** The part with the oldest message of a key that is not parked. */
    MessageLine front() {
        return keys == null || keys.unparkedMessages == 0 || headPosition() < keys.unparked.firstKey()
                ? this
                : keys.unparked.firstEntry().getValue();
    }

    /** Whether its oldest message cannot be read, or a key blocks it. */
    boolean isStopped() {
        MessageLine front = front();
        return blockedBy != null || front.headPosition() == front.stopsAt;
    }

    /** A copy of the list of its parts. */
    List<MessageLine> parts() {
        return keys == null
                ? List.of(this)
                : Stream.<MessageLine>concat(Stream.of(this), keys.byHash.values().stream())
                        .toList();
    }

    @Nullable KeyLine lineOf(long key) {
        return keys == null ? null : keys.byHash.get(key);
    }

    // The remaining methods apply where each key has one delivery at a time.

    /** Whether this message, which is at its head, must wait for an earlier one of its key and so blocks other keys. */
    boolean isBlockedBy(BucketEntry head) {
        return head.position() < oneKeyFrom && mustWait(head.key);
    }

    private boolean mustWait(long key) {
        return bucket.isInFlight(key) || lineOf(key) != null;
    }

    /** The part whose turn it is, among those whose first message may be delivered; null if there is none. */
    @Nullable MessageLine nextInTurn(long gate) {
        if (keys == null) {
            return mayDeliver(this, gate) ? this : null;
        }
        for (MessageLine part : keys.turns) {
            if (mayDeliver(part, gate)) {
                return part;
            }
        }
        return null;
    }

    private boolean mayDeliver(MessageLine part, long gate) {
        long head = part.headPosition();
        return head < gate
                && head != part.stopsAt
                && (part instanceof KeyLine own
                        ? !bucket.isInFlight(own.hash)
                        : head < oneKeyFrom || !mustWait(lastKey));
    }

    /** Ends the turn of a part from which a message has been removed. */
    void endTurn(MessageLine part) {
        hadLastTurn = part == this;
        isReleased = false;
        if (keys != null && keys.turns.remove(part)) {
            keys.turns.add(part);
        }
    }
}
