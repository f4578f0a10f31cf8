package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delay.DelayBacklog;
import io.jumpmq.broker.queue.delay.DueHeap;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.ElasticStatistics;
import io.jumpmq.broker.queue.elastic.KeyLookup;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.port.RunningPage;
import io.jumpmq.broker.queue.port.RunningPage.Running;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stats.ActiveWorker;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.SuccessorWait;
import io.jumpmq.broker.queue.stats.TenantListing;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts a queue's messages and their memory. The values are exact on the queue's loop, and may be slightly stale on
 * other threads.
 */
public final class QueueStatistics {
    /** The memory that the log's index needs for a paged-out message. */
    private static final int INDEX_BYTES = 16;

    /** At most half of the slots are used, so a page has about 2,000 deliveries at most. */
    private static final int SLOTS_PER_PAGE = 4096;

    private final Backlog ready;
    private final UnackedMessages unacked;
    private final Consumers consumers;
    private final DeadLettering deadLetters;
    private final Forwarding forwarding;
    private final Retries retries;
    private final HangDetector hangs;
    private final Lease lease;
    private final QueueStorage storage;
    private final QueueCounters counters;
    private final int pagedOutBytes;

    QueueStatistics(
            Backlog ready,
            UnackedMessages unacked,
            Consumers consumers,
            DeadLettering deadLetters,
            Forwarding forwarding,
            Retries retries,
            HangDetector hangs,
            Lease lease,
            QueueStorage storage,
            QueueCounters counters) {
        this.ready = ready;
        this.pagedOutBytes = INDEX_BYTES + (ready instanceof DelayBacklog ? DueHeap.ENTRY_BYTES : 0);
        this.unacked = unacked;
        this.consumers = consumers;
        this.deadLetters = deadLetters;
        this.forwarding = forwarding;
        this.retries = retries;
        this.hangs = hangs;
        this.lease = lease;
        this.storage = storage;
        this.counters = counters;
    }

    /** Ready, unacknowledged and dead messages. */
    public long messages() {
        return (long) ready.count() + unacked.count() + deadLetters.count();
    }

    /** The number of messages in memory. */
    int heldMessages() {
        return (int) (messages() - storage.pagedOut.count());
    }

    /** The messages in memory, by position. Call it on the queue's loop. */
    List<QueueEntry> heldEntries() {
        List<QueueEntry> held = new ArrayList<>();
        ready.forEachHeld(held::add);
        unacked.entries().forEach(held::add);
        deadLetters.forEachHeld(held::add);
        forwarding.paging.forEachHeld(held::add);
        held.sort(Comparator.comparingLong(QueueEntry::position));
        return held;
    }

    /** The size of the bodies in memory. */
    long heldBytes() {
        return ready.bytes()
                + unacked.bytes()
                + deadLetters.bytes()
                - storage.pagedOut.bytes()
                - unacked.releasedBytes();
    }

    /** The whole size of the messages in memory: bodies, headers and objects. */
    public long heldFootprint() {
        return (long) heldMessages() * Message.OVERHEAD_BYTES + heldBytes() + storage.headerBytes();
    }

    /** The memory that paging out may free: that of those messages, and of tenants that may be idle. */
    public long pageableBytes() {
        return heldFootprint() + ready.cachedBytes();
    }

    /** The size of the ready messages' bodies. */
    public long readyBytes() {
        return ready.bytes();
    }

    /**
     * The memory of the ready messages by which the consumers are behind, for flow control. Messages that would stay
     * even if publishers paused, such as parked ones, do not count.
     */
    public long lagBytes() {
        return ready.lagBytes();
    }

    /**
     * A lower bound for the positions of the ready and unsettled messages; {@link Long#MAX_VALUE} if there are none.
     */
    long oldestPosition() {
        return unacked.entries().mapToLong(QueueEntry::position).reduce(ready.firstPosition(), Math::min);
    }

    /** Null unless the queue is elastic. */
    public @Nullable ElasticFigures elasticFigures() {
        return ready instanceof BucketBacklog buckets ? ElasticStatistics.figures(buckets, stuck()) : null;
    }

    /** Null unless the queue is elastic. On the queue's loop. */
    public @Nullable ElasticSnapshot snapshot(long nowMillis) {
        return ready instanceof BucketBacklog buckets
                ? ElasticStatistics.snapshot(buckets, unacked, stuck(), nowMillis)
                : null;
    }

    /** See {@code TenantSurvey.list}. Null unless the queue has tenants. On the queue's loop. */
    public @Nullable TenantListing tenants(int count, Collection<String> named, long nowMillis) {
        return ready instanceof BucketBacklog buckets
                ? ElasticStatistics.tenants(buckets, count, named, nowMillis)
                : null;
    }

    /** Reads the page of unsettled deliveries that begins at a slot. On the queue's loop. */
    public RunningPage running(int firstSlot, long nowMillis) {
        boolean isElastic = ready instanceof BucketBacklog;
        List<Running> page = new ArrayList<>();
        int next = unacked.scan(firstSlot, SLOTS_PER_PAGE, (entry, attempt) -> {
            QueueConsumer consumer = entry.consumer();
            page.add(new Running(
                    entry.message(),
                    entry.position(),
                    attempt,
                    isElastic ? nowMillis - entry.unsettledMillis(nowMillis) : Running.UNKNOWN,
                    unacked.isExtended(entry),
                    isElastic && consumer != null ? KeyLookup.nameOf(consumer) : null,
                    consumer == null ? null : consumer.tag()));
        });
        return new RunningPage(page, next, unacked.slots(), nowMillis);
    }

    private StuckFigures stuck() {
        return hangs.hangs().addTo(retries.figures());
    }

    /**
     * Times a single active consumer's wait for its predecessor, or updates an elastic queue's verdict and its warnings
     * about consumers. Call it on the queue's loop.
     */
    public void reviewConsumers(long nowMillis) {
        consumers.reviewSuccession(unacked, nowMillis);
        if (ready instanceof BucketBacklog buckets) {
            reviewLease(nowMillis);
            ElasticStatistics.review(buckets, unacked, lease.missesConsumerSinceMillis(), nowMillis);
        }
    }

    private void reviewLease(long nowMillis) {
        lease.review(ready.count() > ready.parkedCount(), nowMillis);
    }

    /** Whether {@link #reviewConsumers} has yet to report the end of a state. Any thread may call it. */
    public boolean awaitsReview() {
        return ready instanceof BucketBacklog buckets && ElasticStatistics.awaitsReview(buckets);
    }

    /** @param ring null if the queue is on none */
    void reviewOnRing(QueueParts parts, @Nullable FeedingRing ring, long nowMillis) {
        if (hangs instanceof PlainHangs plain) {
            reviewLease(nowMillis);
            plain.reviewOnRing(parts, ring, nowMillis);
        }
    }

    /** Whether a review has more deliveries to read, for which {@link #continueReview} must be called in another turn. */
    public boolean isReviewing() {
        return hangs instanceof PlainHangs plain && plain.isReviewing();
    }

    public void continueReview(long nowMillis) {
        if (hangs instanceof PlainHangs plain) {
            plain.advance(nowMillis);
        }
    }

    /**
     * Whether the user has said how long messages wait, and they wait no longer. Any thread may call it.
     *
     * @param unusedSinceMillis since when the queue's leader has had no consumer
     */
    public boolean waitsAsExpected(long unusedSinceMillis, long nowMillis) {
        return hangs instanceof PlainHangs plain
                ? plain.waitsAsExpected(unusedSinceMillis, lease.missesConsumerSinceMillis(), nowMillis)
                : ElasticStatistics.waitsAsExpected((BucketBacklog) ready);
    }

    private @Nullable RingQueueMeter meter() {
        return hangs instanceof PlainHangs plain ? plain.meter() : null;
    }

    /** Whether the last review found a ring's messages in a plain queue. Any thread may call it. */
    public boolean isMeasuredOnRing() {
        RingQueueMeter meter = meter();
        return meter != null && meter.hasMessages();
    }

    /** See {@code QueueLeader.ringStatus}. */
    public @Nullable RingQueueStatus ringStatus() {
        RingQueueMeter meter = meter();
        return meter == null ? null : meter.status();
    }

    /** See {@code QueueLeader.activeWorker}. */
    public ActiveWorker activeWorker() {
        QueueConsumer active = consumers.active();
        return new ActiveWorker(
                active == null ? Subscription.NO_WORKER : active.worker(), consumers.handOverObstacle());
    }

    /** See {@code QueueLeader.overdueSuccessorWait}. */
    public @Nullable SuccessorWait overdueSuccessorWait(long nowMillis) {
        SuccessorWait wait = consumers.successorWait();
        if (wait == null || ready.count() == ready.parkedCount()) {
            return null;
        }
        RingQueueStatus status = ringStatus();
        boolean isOverdue = isMeasuredOnRing()
                ? status != null && status.hang() != null // A ring's queue also knows how long its jobs take.
                : nowMillis - wait.sinceMillis() >= Math.max(RingQueueStatus.HELD_MILLIS, expectedWaitMillis());
        return isOverdue ? wait : null;
    }

    /** See {@code QueueLeader.expectedWaitMillis}. */
    public long expectedWaitMillis() {
        return hangs.expectedWaitMillis();
    }

    /**
     * All memory that the queue's messages take, including their entries in the log's index and the memory reserved for
     * loading paged-out ones.
     */
    public long footprint() {
        return heldFootprint()
                + (long) storage.pagedOut.count() * pagedOutBytes
                + ready.indexBytes()
                + deadLetters.indexBytes()
                + forwarding.indexBytes()
                + retries.footprint()
                + unacked.unwrittenBytes()
                + storage.annotations().footprint()
                + storage.reservedBytes();
    }

    QueueFigures figures() {
        QueueConsumer active = consumers.active();
        return new QueueFigures(
                ready.count(),
                ready.bytes(),
                unacked.count(),
                unacked.bytes(),
                storage.pagedOut.count(),
                deadLetters.count(),
                deadLetters.bytes(),
                heldBytes(),
                storage.persistent.count(),
                storage.persistent.bytes(),
                ready.isStopped() || forwarding.paging.pager.isStopped(),
                consumers.count(),
                active == null ? null : active.tag(),
                lease.backlogSinceMillis(),
                counters);
    }

    /**
     * Returns the queue's current counts. Call it on the queue's loop. The first message's timestamp is unknown while
     * it is paged out.
     */
    QueueStat stat(long nextPosition) {
        QueueEntry head = ready.head();
        Long timestamp = head == null ? null : head.message().header().timestamp();
        return new QueueStat(ready.count(), deadLetters.count(), consumers.count(), timestamp, nextPosition);
    }
}
