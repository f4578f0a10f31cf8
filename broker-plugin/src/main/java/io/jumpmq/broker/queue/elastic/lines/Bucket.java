package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One bucket of an elastic queue: its owner, its unsettled deliveries, and its ready messages. Those wait in one {@link
 * SharedLine} for each tenant that has any.
 */
public final class Bucket {
    private final int number;
    private final BucketDemand demand = new BucketDemand();
    private @Nullable Owner owner;
    private @Nullable Owner lender;

    /** The consumer of its owner at the latest assignment. */
    private @Nullable QueueConsumer assignedTo;

    /** The first of its linked shared lines. */
    private @Nullable SharedLine first;

    private int parkedKeys;
    private int packed;

    /** A filter for parked keys: the bit {@code 1L << hash} is set for each of them. Other bits may be set too. */
    private long parkedBits;

    /** The number of keys that were parked without memory for their own lines. Each stops the shared line that has its message. */
    private int blockingKeys;

    /** The highest position that it has delivered. */
    private long seen = -1;

    private @Nullable QueueConsumer holder;
    private int heldByHolder;

    /**
     * The number of unsettled deliveries that the holder does not have: they went to a {@code basic.get}, or another
     * consumer kept them across a failover.
     */
    private int heldByOthers;

    /** The highest position handed out since the bucket last had no unsettled delivery. */
    private long heldUpTo = -1;

    // The linked deliveries of the holder whose keys are tracked, and their number.
    private @Nullable BucketEntry inFlight;
    private int tracked;

    private long waitingSinceMillis = QueueEntry.NEVER;

    Bucket(int number) {
        this.number = number;
    }

    public int number() {
        return number;
    }

    public BucketDemand demand() {
        return demand;
    }

    /** Null while no member is present. */
    public @Nullable Owner owner() {
        return owner;
    }

    boolean isLent() {
        return lender != null;
    }

    /** The member that has lent it, or else its owner. Its messages count towards that member's load and backlog. */
    public @Nullable Owner responsible() {
        return lender == null ? owner : lender;
    }

    void setOwner(@Nullable Owner next) {
        owner = next;
    }

    /**
     * Sets its owner, and notes since when that waits for the holder to settle, if it does. Returns whether the owner or
     * its consumer has changed.
     *
     * @param lentBy the member that it is assigned to, if that lends it to the pool
     */
    boolean assign(@Nullable Owner next, @Nullable Owner lentBy, long nowMillis) {
        lender = lentBy;
        QueueConsumer consumer = next == null ? null : next.active();
        boolean changes = next != owner || consumer != assignedTo;
        boolean waits = holder != null && consumer != null && consumer != holder;
        owner = next;
        assignedTo = consumer;
        waitingSinceMillis = waits ? Math.min(waitingSinceMillis, nowMillis) : QueueEntry.NEVER;
        return changes;
    }

    /** That time; {@link QueueEntry#NEVER} if the owner does not wait. */
    public long waitingSinceMillis() {
        return waitingSinceMillis;
    }

    public long seen() {
        return seen;
    }

    public void markSeen(long position) {
        seen = Math.max(seen, position);
    }

    // Parked keys.

    /** Counts a key that is parked, or no longer is. */
    void countParked(long hash, int sign) {
        parkedKeys += sign;
        parkedBits = parkedKeys == 0 ? 0 : parkedBits | (1L << hash);
    }

    boolean mayHaveParked(long hash) {
        return (parkedBits & (1L << hash)) != 0;
    }

    /** Counts a key that begins or ends to stop its shared line. Returns the change in the number of buckets with such keys. */
    int countBlocking(int sign) {
        blockingKeys += sign;
        return Integer.signum(blockingKeys) - Integer.signum(blockingKeys - sign);
    }

    boolean hasBlockingKeys() {
        return blockingKeys > 0;
    }

    /** Whether such keys stop the lines of all its tenants. Each tenant could otherwise add one, and use more memory. */
    public boolean isBlocked() {
        return blockingKeys > 1;
    }

    /** The number of its {@link PackedMessages}. */
    int packed() {
        return packed;
    }

    void addPacked(int messages) {
        packed += messages;
    }

    // Ready messages. Each count costs O(its shared lines).

    @Nullable SharedLine first() {
        return first;
    }

    void setFirst(@Nullable SharedLine line) {
        first = line;
    }

    /** A copy of the list of its shared lines. */
    public List<SharedLine> sharedLines() {
        List<SharedLine> all = new ArrayList<>(1);
        for (SharedLine line = first; line != null; line = line.nextInBucket()) {
            all.add(line);
        }
        return all;
    }

    /** A copy of the list of its shared lines and their keys' lines. */
    public List<MessageLine> lines() {
        return sharedLines().stream().flatMap(line -> line.parts().stream()).toList();
    }

    /** The number of ready messages that are lag: those of keys that are not parked, and of tenants not restrained. */
    public int count() {
        int count = 0;
        for (SharedLine line = first; line != null; line = line.nextInBucket()) {
            count += line.lagCount();
        }
        return count;
    }

    /** The number of all its ready messages. */
    public int readyCount() {
        return packed + sharedLines().stream().mapToInt(SharedLine::totalCount).sum();
    }

    /** The line with the oldest message that {@link #count} includes; null if there is none. */
    public @Nullable MessageLine front() {
        MessageLine oldest = null;
        for (SharedLine line = first; line != null; line = line.nextInBucket()) {
            if (line.lagCount() > 0 && (oldest == null || line.front().headPosition() < oldest.headPosition())) {
                oldest = line.front();
            }
        }
        return oldest;
    }

    /** The position of that message; {@link PositionList#NONE} if there is none. */
    public long headPosition() {
        MessageLine front = front();
        return front == null ? PositionList.NONE : front.headPosition();
    }

    // Unsettled deliveries.

    public @Nullable QueueConsumer holder() {
        return holder;
    }

    public int unsettled() {
        return heldByHolder + heldByOthers;
    }

    /**
     * Whether a consumer may get the message at this position, in a queue that sets a bucket prefetch. It may not while
     * another consumer has an unsettled delivery of this bucket. It gets a requeued message only after it has settled its
     * other deliveries of the bucket, since it would otherwise process that message after later ones.
     *
     * @param limit how many unsettled deliveries the bucket may have
     */
    boolean isOpenTo(QueueConsumer consumer, long position, int limit) {
        return heldByOthers == 0
                && (heldByHolder == 0 || (holder == consumer && heldByHolder < limit && position > heldUpTo));
    }

    /**
     * Whether a consumer may get a message of a key that is not {@linkplain #isInFlight in flight}. It may not while the
     * bucket has a delivery whose key is not tracked, because that could be any key.
     */
    boolean isOpenForOtherKeys(QueueConsumer consumer, int limit) {
        return unsettled() == tracked && (tracked == 0 || (holder == consumer && tracked < limit));
    }

    boolean isInFlight(long key) {
        BucketEntry entry = inFlight;
        while (entry != null && entry.key() != key) {
            entry = entry.next();
        }
        return entry != null;
    }

    int tracked() {
        return tracked;
    }

    /**
     * Counts an unsettled delivery of this bucket. The consumer becomes the bucket's holder if there is none. Returns
     * whether the consumer is the holder, which must be passed to {@link #release} later.
     */
    public boolean hold(@Nullable QueueConsumer consumer, long position) {
        heldUpTo = Math.max(heldUpTo, position);
        if (consumer == null || (holder != null && holder != consumer)) {
            heldByOthers++;
            return false;
        }
        holder = consumer;
        heldByHolder++;
        return true;
    }

    public void release(boolean isWithHolder) {
        if (!isWithHolder) {
            heldByOthers--;
        } else if (--heldByHolder == 0) {
            holder = null;
            waitingSinceMillis = QueueEntry.NEVER;
        }
        heldUpTo = unsettled() == 0 ? -1 : heldUpTo;
    }

    /** Tracks the key of a delivery that the holder has. */
    void track(BucketEntry entry) {
        entry.link(inFlight);
        inFlight = entry;
        tracked++;
    }

    /** Ends {@link #track}, if it applies to this delivery. */
    void untrack(BucketEntry entry) {
        BucketEntry before = null;
        for (BucketEntry each = inFlight; each != null; before = each, each = each.next()) {
            if (each == entry) {
                if (before == null) {
                    inFlight = entry.next();
                } else {
                    before.link(entry.next());
                }
                entry.link(null);
                tracked--;
                return;
            }
        }
    }
}
