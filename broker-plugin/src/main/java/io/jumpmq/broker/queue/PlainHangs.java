package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.PriorityBacklog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.settings.QueueSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the hangs of a plain queue, which keeps no delivery times. Each review is one {@link DeliveryScan}. Every queue learns from
 * it the age of its <i>head</i>, the oldest unacknowledged message, which operators can list. Only a hang on a ring's message
 * counts as a problem, because other queues promise no order of keys. For those the same scan also feeds a {@link RingQueueMeter}.
 */
final class PlainHangs implements HangDetector {
    private final Backlog ready;
    private final UnackedMessages unacked;
    private final Retries retries;

    private volatile QueueSettings settings;
    private volatile boolean isOnRing;

    /** Null unless the queue has been on a ring, and the meter {@linkplain RingQueueMeter#isNeededAfter is still needed}. */
    private volatile @Nullable RingQueueMeter meter;

    /** Null between two reviews. */
    private @Nullable DeliveryScan scan;

    // The head at the last review, and the time of the first review that saw it.
    private long headPosition = -1;
    private int headAttempt;
    private long headSinceMillis;

    // The same for the oldest ready message.
    private long firstReadyPosition = Long.MAX_VALUE;
    private volatile long firstReadySinceMillis = QueueEntry.NEVER;

    PlainHangs(Backlog ready, UnackedMessages unacked, Retries retries, QueueSettings settings) {
        this.ready = ready;
        this.unacked = unacked;
        this.retries = retries;
        this.settings = settings;
    }

    @Override
    public void adopt(QueueSettings next) {
        settings = next;
    }

    @Override
    public long expectedWaitMillis() {
        return isOnRing
                ? settings.expectedWaitMillis()
                : settings.statedWaitMillis().orElse(0);
    }

    /** The deliveries of a queue with a meter are read by {@link #reviewOnRing} instead. */
    @Override
    public void review(long nowMillis) {
        retries.review(nowMillis);
        if (firstReadyPosition != ready.firstPosition()) {
            firstReadyPosition = ready.firstPosition();
            firstReadySinceMillis = firstReadyPosition == Long.MAX_VALUE ? QueueEntry.NEVER : nowMillis;
        }
        if (meter == null && scan == null && head() == null) {
            scan = new DeliveryScan(unacked, entry -> false);
            advance(nowMillis);
        }
    }

    /** @param ring null if the queue is on none */
    void reviewOnRing(QueueParts parts, @Nullable FeedingRing ring, long nowMillis) {
        isOnRing = ring != null;
        RingQueueMeter current = meter;
        if (current == null) {
            if (ring != null && ready instanceof PriorityBacklog plain) {
                measure(new RingQueueMeter(parts, plain, ring, settings, nowMillis), ring, nowMillis);
            }
        } else if (ring == null && !current.hasMessages()) {
            meter = null;
        } else if (scan == null) {
            measure(current, ring, nowMillis);
        }
    }

    private void measure(RingQueueMeter measuring, @Nullable FeedingRing ring, long nowMillis) {
        meter = measuring;
        scan = measuring.begin(ring, settings, nowMillis);
        advance(nowMillis);
    }

    /** Whether a review has begun, and needs further calls of {@link #advance}. */
    boolean isReviewing() {
        return scan != null;
    }

    /** Reads a slice of the deliveries, and ends the review after the last one. */
    void advance(long nowMillis) {
        DeliveryScan current = scan;
        if (current == null || !current.advance()) {
            return;
        }
        scan = null;
        DeliveryScan.Held found = current.head();
        if (head() == null && found != null) {
            headPosition = found.entry().position();
            headAttempt = found.attempt();
            headSinceMillis = nowMillis;
        }
        RingQueueMeter measuring = meter;
        if (measuring != null) {
            measuring.end(current, nowMillis);
            meter = measuring.isNeededAfter(current, nowMillis) ? measuring : null;
        }
    }

    /**
     * Whether no ready message has exceeded the expected wait. Messages that expire or are dropped never grow old. So the wait
     * also limits the time for which a ring's queue misses its consumer. A consumer timeout presumes a consumer, and so limits any
     * time without one. Any thread may call it.
     *
     * @param missesConsumerSinceMillis see {@link Lease#missesConsumerSinceMillis}
     */
    boolean waitsAsExpected(long unusedSinceMillis, long missesConsumerSinceMillis, long nowMillis) {
        QueueSettings current = settings;
        RingQueueMeter measuring = meter;
        // A ring's queue without a meter was empty at its last review.
        long unmeasuredMillis = isOnRing ? QueueEntry.NEVER : firstReadySinceMillis;
        long readyMillis = measuring == null
                ? unmeasuredMillis
                : Math.min(measuring.readySinceMillis(), missesConsumerSinceMillis);
        long sinceMillis =
                current.statedWaitMillis().isPresent() ? readyMillis : Math.min(readyMillis, unusedSinceMillis);
        return current.expectedWaitMillis() > 0 && nowMillis - sinceMillis < current.expectedWaitMillis();
    }

    /** Any thread may call it. */
    @Nullable RingQueueMeter meter() {
        return meter;
    }

    @Override
    public Hangs hangs() {
        RingQueueMeter current = meter;
        return current == null ? Hangs.NONE : current.hangs();
    }

    /** The head, if its consumer has held it since the last review. */
    @Nullable QueueEntry head() {
        return headPosition < 0 ? null : unacked.get(headPosition, headAttempt);
    }

    /** Only the head has an age. */
    @Override
    public List<QueueEntry> find(long minAgeMillis, long nowMillis) {
        return headAfter(Math.max(minAgeMillis, expectedWaitMillis()), nowMillis)
                .filter(entry -> retries.stuckKey(entry.position()) == null)
                .toList();
    }

    private Stream<QueueEntry> headAfter(long minAgeMillis, long nowMillis) {
        return Stream.ofNullable(head())
                .filter(entry -> ageMillis(entry, nowMillis) >= minAgeMillis)
                .filter(entry -> !unacked.isExtended(entry))
                .filter(entry -> !unacked.extendedConsumers().contains(entry.consumer()))
                .filter(entry -> !HangDetector.waitsInLine(entry, minAgeMillis, nowMillis));
    }

    @Override
    public long ageMillis(QueueEntry entry, long nowMillis) {
        return nowMillis - headSinceMillis;
    }

    /**
     * Only a consumer's earliest delivery is to blame. Even that is not if it waits in its channel's line, if the consumer may hang
     * on a message that is gone, or if another consumer has stalled on the head, which points to their service.
     */
    @Override
    public Predicate<QueueEntry> mayBeBlameless(long nowMillis) {
        QueueConsumer stalled = headAfter(STALL_MILLIS, nowMillis)
                .map(QueueEntry::consumer)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
        Map<@Nullable QueueConsumer, Integer> firsts = new HashMap<>();
        unacked.scan(
                0,
                unacked.slots(),
                (entry, attempt) ->
                        firsts.merge(entry.consumer(), attempt, (a, b) -> UnackedMessages.isEarlier(a, b) ? a : b));
        return entry -> {
            QueueConsumer consumer = entry.consumer();
            return consumer != null
                    && (consumer.mayHangOnSkipped()
                            || consumer.channel().hasReachedNone(nowMillis)
                            || (stalled != null && !stalled.equals(consumer))
                            || !Objects.equals(firsts.get(consumer), unacked.attemptAt(entry.position())));
        };
    }
}
