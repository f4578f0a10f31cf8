package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One bucket of an elastic queue: its owner, its unsettled deliveries, and its ready messages. Those wait in one {@link
 * SharedLine}, or in one for each tenant that has any.
 */
final class BucketLine {
    final int number;
    final BucketDemand demand = new BucketDemand();

    /** Null while no member is present. Only {@link Buckets} sets it. */
    @Nullable ElasticMember owner;

    /** The first of its linked shared lines. Without tenants, it has exactly one. */
    @Nullable SharedLine first;

    /** The number of ready messages, without those of parked keys and restrained tenants. Only {@link Buckets} sets it. */
    int counted;

    int parkedKeys;

    /** A filter for parked keys: the bit {@code 1L << hash} is set for each of them. Other bits may be set too. */
    long parkedBits;

    /** The number of keys that were parked beyond the limit on parked keys. Each stops the shared line that has its message. */
    int blockingKeys;

    /** The highest position that it has delivered. */
    long seen = -1;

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

    /** When its owner began to wait for the holder to settle. */
    long waitingSinceMillis = QueueEntry.NEVER;

    /**
     * Until this time, the {@link LagBalancer} does not move this bucket again because of its heavy load. That keeps a
     * hot key from moving from member to member.
     */
    long pinnedUntilMillis = Long.MIN_VALUE;

    BucketLine(int number, @Nullable ElasticMember owner) {
        this.number = number;
        this.owner = owner;
    }

    // Ready messages.

    void add(SharedLine line) {
        line.nextInBucket = first;
        if (first != null) {
            first.previousInBucket = line;
        }
        first = line;
    }

    void remove(SharedLine line) {
        if (line.previousInBucket == null) {
            first = line.nextInBucket;
        } else {
            line.previousInBucket.nextInBucket = line.nextInBucket;
        }
        if (line.nextInBucket != null) {
            line.nextInBucket.previousInBucket = line.previousInBucket;
        }
    }

    /** A copy of the list of its shared lines. */
    List<SharedLine> sharedLines() {
        List<SharedLine> all = new ArrayList<>(1);
        for (SharedLine line = first; line != null; line = line.nextInBucket) {
            all.add(line);
        }
        return all;
    }

    /** A copy of the list of its shared lines and their keys' lines. */
    List<MessageLine> lines() {
        return sharedLines().stream().flatMap(line -> line.parts().stream()).toList();
    }

    /** The number of ready messages that are lag: those of keys that are not parked, and of tenants not restrained. */
    int count() {
        return counted;
    }

    /** The number of the other ready messages. */
    int parkedCount() {
        return sharedLines().stream().mapToInt(SharedLine::totalCount).sum() - counted;
    }

    private @Nullable SharedLine oldest() {
        SharedLine oldest = null;
        for (SharedLine line = first; line != null; line = line.nextInBucket) {
            if (line.counted > 0
                    && (oldest == null
                            || line.front().headPosition() < oldest.front().headPosition())) {
                oldest = line;
            }
        }
        return oldest;
    }

    /** The line with the oldest message that {@link #count} includes. There must be one. */
    MessageLine front() {
        return Objects.requireNonNull(oldest()).front();
    }

    /** The position of that message; {@link PositionLine#NONE} if there is none. */
    long headPosition() {
        return counted == 0 ? PositionLine.NONE : front().headPosition();
    }

    /** See {@link SharedLine#isStopped}. */
    boolean isStopped() {
        return counted > 0 && front().shared().isStopped();
    }

    // Unsettled deliveries.

    @Nullable QueueConsumer holder() {
        return holder;
    }

    int unsettled() {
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
        while (entry != null && entry.key != key) {
            entry = entry.next;
        }
        return entry != null;
    }

    /**
     * Counts an unsettled delivery of this bucket. The consumer becomes the bucket's holder if there is none. Returns
     * whether the consumer is the holder, which must be passed to {@link #release} later.
     */
    boolean hold(@Nullable QueueConsumer consumer, long position) {
        heldUpTo = Math.max(heldUpTo, position);
        if (consumer == null || (holder != null && holder != consumer)) {
            heldByOthers++;
            return false;
        }
        holder = consumer;
        heldByHolder++;
        return true;
    }

    void release(boolean isWithHolder) {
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
        entry.next = inFlight;
        inFlight = entry;
        tracked++;
    }

    /** Ends {@link #track}, if it applies to this delivery. */
    void untrack(BucketEntry entry) {
        BucketEntry before = null;
        for (BucketEntry each = inFlight; each != null; before = each, each = each.next) {
            if (each == entry) {
                if (before == null) {
                    inFlight = entry.next;
                } else {
                    before.next = entry.next;
                }
                entry.next = null;
                tracked--;
                return;
            }
        }
    }
}
