package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One bucket of an elastic queue: its ready messages, and its unsettled deliveries. Messages wait in a line that all
 * the bucket's keys share. The messages of a parked key move to a separate {@link KeyLine}. The bucket's next message
 * is the oldest one in the shared line or in the line of a key that is no longer parked.
 */
final class BucketLine {
    final int number;

    /** The line that all keys share. Every message enters the bucket here. */
    final MessageLine shared = new MessageLine(this);

    final BucketDemand demand = new BucketDemand();

    /** Null while no member is present. Only {@link Buckets} sets it. */
    @Nullable ElasticMember owner;

    /** Null unless one of its keys has a line of its own. */
    @Nullable KeyLines keys;

    // The next three fields are here and not in KeyLines, so that delivering a message whose key is not parked seldom
    // has to read another object.

    /** A filter for parked keys: the bit {@code 1L << hash} is set for each of them. Other bits may be set too. */
    long parkedBits;

    /**
     * The position of the last message whose key was checked and found not to be parked, so that it is not checked
     * again.
     */
    long passed = -1;

    int resumedMessages;

    /**
     * The number of parked keys that got no {@link KeyLine} because too many keys are parked. Any such key stops the
     * whole bucket.
     */
    int blockingKeys;

    /** The value of {@link #count} that was last added to the owner's count of ready messages. */
    int counted;

    // Its place in the order in which its owner's buckets deliver; the lowest goes first. See {@link BucketRanks}.
    long rank;
    long rankedHead = PositionLine.NONE;

    private @Nullable QueueConsumer holder;
    private int heldByHolder;

    /**
     * The number of unsettled deliveries that the holder does not have: they went to a {@code basic.get}, or another
     * consumer kept them across a failover.
     */
    private int heldByOthers;

    /** The highest position handed out since the bucket last had no unsettled delivery. */
    private long heldUpTo = -1;

    /** When its owner began to wait for the holder to settle. */
    long waitingSinceMillis = QueueEntry.NEVER;

    /**
     * Until this time, the {@link LagBalancer} does not move this bucket again because of its heavy load. That keeps a
     * hot key from moving from member to member.
     */
    long pinnedUntilMillis = Long.MIN_VALUE;

    /**
     * The heap of its owner's deliverable buckets that contains this bucket; null if its next message may not be
     * delivered now.
     */
    @Nullable BucketHeap heap;

    BucketLine(int number, @Nullable ElasticMember owner) {
        this.number = number;
        this.owner = owner;
    }

    // Ready messages.

    /** The number of ready messages, without those of parked keys. */
    int count() {
        return shared.count() + resumedMessages;
    }

    int parkedCount() {
        return keys == null ? 0 : keys.parkedMessages;
    }

    /** The line with the next message. */
    MessageLine front() {
        return keys == null || resumedMessages == 0 || shared.headPosition() < keys.resumed.firstKey()
                ? shared
                : keys.resumed.firstEntry().getValue();
    }

    /** The position of the next message; {@link PositionLine#NONE} if there is none. */
    long headPosition() {
        return front().headPosition();
    }

    /**
     * Whether the bucket delivers nothing, because of an unreadable message or a parked key without a line of its own.
     */
    boolean isStopped() {
        MessageLine front = front();
        return blockingKeys > 0 || front.headPosition() == front.stopsAt;
    }

    /** A copy of the list of all its lines. */
    List<MessageLine> lines() {
        return keys == null
                ? List.of(shared)
                : Stream.concat(Stream.of(shared), keys.byHash.values().stream())
                        .toList();
    }

    @Nullable KeyLine lineOf(long keyHash) {
        return keys == null ? null : keys.byHash.get(keyHash);
    }

    // Unsettled deliveries.

    @Nullable QueueConsumer holder() {
        return holder;
    }

    int unsettled() {
        return heldByHolder + heldByOthers;
    }

    /**
     * Whether a consumer may get the message at this position. It may not while another consumer has an unsettled
     * delivery of this bucket. It gets a requeued message only after it has settled its other deliveries of the bucket,
     * since it would otherwise process that message after later ones.
     *
     * @param limit how many unsettled deliveries the bucket may have
     */
    boolean isOpenTo(QueueConsumer consumer, long position, int limit) {
        return heldByOthers == 0
                && (heldByHolder == 0 || (holder == consumer && heldByHolder < limit && position > heldUpTo));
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
}
