package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.stats.LateMessage.LATE_MILLIS;
import static io.jumpmq.broker.queue.stats.RingQueueStatus.HELD_MILLIS;

import io.jumpmq.broker.queue.HangDetector.Hangs;
import io.jumpmq.broker.queue.backlog.PriorityBacklog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.elastic.balancing.ArrivalTimes;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.retry.ChosenTimes;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.BacklogTrend;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import io.jumpmq.broker.queue.stats.Verdict.Age;
import io.jumpmq.broker.queue.stored.DeathReason;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the {@link RingQueueStatus} of a plain queue. It learns the ages of messages from the queue's next position at each
 * review, so the path of a message does nothing for it. A review is one {@link DeliveryScan}, after which it reads a
 * limited number of ready messages. After the queue has left its ring, it only finds hangs. The rules are in {@code docs/internals/verdicts.md}.
 */
final class RingQueueMeter {
    /** A message from before this leader's start has an unknown age, and is late once consumers have had this long to return. */
    private static final long RECOVERED_MILLIS = 10_000;

    /** So many ready messages, and so many unsettled ones, are searched for a hot key. */
    private static final int SAMPLE = 200;

    private static final int MIN_HOT_MESSAGES = 20;

    private static final long ON_RING = Long.MAX_VALUE;

    private final QueueParts parts;
    private final PriorityBacklog ready;
    private final ConsumerJobs jobs;
    private final ArrivalTimes arrivals = new ArrivalTimes();
    private final BacklogTrend trend = new BacklogTrend();

    /** The messages before this position have an arrival time. */
    private long datedPosition;

    // How many messages consumers had finished at the last review, and since when they owe another.
    private long finished = -1;
    private long stillSinceMillis = QueueEntry.NEVER;

    /** When a channel last advanced towards this queue's deliveries. */
    private long channelMovedMillis = Long.MIN_VALUE;

    /** Since when the queue has had several messages, and more than those that hang. */
    private long crowdedSinceMillis = QueueEntry.NEVER;

    // What the present review has begun with.
    private FeedingRing ring;
    private QueueSettings settings;

    /** The queue's next position at its first review off the ring; {@link #ON_RING} while it is on one. */
    private long leftAtPosition = ON_RING;

    private volatile boolean hasMessages = true;
    private volatile long readySinceMillis = QueueEntry.NEVER;
    private volatile Hangs hangs = Hangs.NONE;
    private volatile @Nullable RingQueueStatus status;

    RingQueueMeter(QueueParts parts, PriorityBacklog ready, FeedingRing ring, QueueSettings settings, long nowMillis) {
        this.parts = parts;
        this.ready = ready;
        this.ring = ring;
        this.settings = settings;
        this.jobs = new ConsumerJobs(parts);
        this.datedPosition = parts.storage().nextPosition();
        arrivals.start(nowMillis);
    }

    /**
     * Begins a review. One is needed every few seconds while the queue has messages, and once afterwards.
     *
     * @param currentRing null if the queue has left its ring
     */
    DeliveryScan begin(@Nullable FeedingRing currentRing, QueueSettings currentSettings, long nowMillis) {
        if (currentRing == null) {
            leftAtPosition = Math.min(leftAtPosition, parts.storage().nextPosition());
        } else {
            ring = currentRing;
            leftAtPosition = ON_RING;
        }
        settings = currentSettings;
        if (datedPosition != parts.storage().nextPosition()) {
            arrivals.note(datedPosition, nowMillis);
            datedPosition = parts.storage().nextPosition();
        }
        long dueMillis = nowMillis - bufferedLimitMillis();
        return new DeliveryScan(
                parts.unacked(), entry -> !parts.unacked().isExtended(entry) && wasDue(entry, dueMillis));
    }

    /** Ends a review whose scan is complete. */
    void end(DeliveryScan scan, long nowMillis) {
        jobs.review(scan, ring, settings, nowMillis);
        sample(nowMillis);
        noteTurns(scan, nowMillis);
        boolean finishesNone = !hasMovedLately(nowMillis);
        boolean standsStill = finishesNone
                && crowdedSinceMillis <= nowMillis - LATE_MILLIS
                && channelMovedMillis <= nowMillis - LATE_MILLIS;
        RingQueueStatus.Hang hang = jobs.longestHang(scan.head(), standsStill, nowMillis);
        LateMessage late = leftAtPosition == ON_RING ? late(scan, hang, nowMillis) : null;
        long first = ready.firstUnparkedPosition();
        readySinceMillis = first == Long.MAX_VALUE
                ? QueueEntry.NEVER
                : nowMillis - age(first, nowMillis).millis();
        hasMessages = ready.count() > 0 || parts.unacked().count() > 0;
        hangs = hang == null ? Hangs.NONE : new Hangs(jobs.unlistedCount(), hang.sinceMillis(), hang.isPassed(), null);
        status = hang == null && late == null
                ? null
                : new RingQueueStatus(
                        ring.name(),
                        hang,
                        late,
                        late == null ? null : hotKey(),
                        finishesNone,
                        standsStill,
                        sharedPrefetch(scan, nowMillis));
    }

    private @Nullable LateMessage late(DeliveryScan scan, RingQueueStatus.@Nullable Hang hang, long nowMillis) {
        LateMessage late = lateReady(nowMillis);
        // A consumer that passes its job may hold further messages on purpose too.
        return late == null && (hang == null || !hang.isPassed()) ? lateBuffered(scan, nowMillis) : late;
    }

    private void noteTurns(DeliveryScan scan, long nowMillis) {
        channelMovedMillis = scan.holders()
                .mapToLong(consumer -> consumer.channel().approachedMillis(nowMillis))
                .reduce(channelMovedMillis, Math::max);
    }

    /** See {@link RingQueueStatus#prefetch}. */
    private static OptionalInt sharedPrefetch(DeliveryScan scan, long nowMillis) {
        return scan.holders()
                .filter(consumer -> consumer.channel().hasBacklog(nowMillis))
                .mapToInt(RingQueueMeter::prefetchOf)
                .max();
    }

    /** Credit takes the place of a prefetch limit, as on an AMQP 1.0 link. */
    private static int prefetchOf(QueueConsumer consumer) {
        return consumer.prefetch() == 0 && consumer.needsCredit()
                ? (int) Math.min(Integer.MAX_VALUE, (long) consumer.unacknowledged() + consumer.credit())
                : consumer.prefetch();
    }

    /** As of the last review. Any thread may call it. */
    Hangs hangs() {
        return hangs;
    }

    /** When the oldest ready message of the last review arrived; {@link QueueEntry#NEVER} if there was none. Any thread may call it. */
    long readySinceMillis() {
        return readySinceMillis;
    }

    /** Null if nothing troubled the queue at the last review. Any thread may call it. */
    @Nullable RingQueueStatus status() {
        return status;
    }

    /** As of the last review. Any thread may call it. */
    boolean hasMessages() {
        return hasMessages;
    }

    /**
     * Whether it must outlast the review that has just ended. On a ring, a long job still matters once the queue is empty. Off
     * the ring, only the deliveries of messages from before matter.
     */
    boolean isNeededAfter(DeliveryScan scan, long nowMillis) {
        if (leftAtPosition == ON_RING) {
            return hasMessages || jobs.remembersLongJob(nowMillis);
        }
        DeliveryScan.Held head = scan.head();
        return head != null && head.entry().position() < leftAtPosition;
    }

    private void sample(long nowMillis) {
        int messages = ready.count() - ready.parkedCount() + parts.unacked().count();
        trend.sample(messages, nowMillis);
        QueueCounters counters = parts.counters();
        long total = counters.acknowledged()
                + counters.deliveredNoAck()
                + counters.gotNoAck()
                + counters.deaths(DeathReason.REJECTED);
        stillSinceMillis = messages == 0
                ? QueueEntry.NEVER
                : total == finished ? Math.min(stillSinceMillis, nowMillis) : nowMillis;
        finished = total;
        crowdedSinceMillis =
                messages > Math.max(1, jobs.hungCount()) ? Math.min(crowdedSinceMillis, nowMillis) : QueueEntry.NEVER;
    }

    private boolean hasMovedLately(long nowMillis) {
        return stillSinceMillis > nowMillis - LATE_MILLIS;
    }

    /** Whether a wait without consumers is expected depends on more than its length; see {@link PlainHangs#waitsAsExpected}. */
    private @Nullable LateMessage lateReady(long nowMillis) {
        long statedMillis = parts.consumers().count() > 0 ? settings.expectedWaitMillis() : 0;
        // Without the hand-over, the message would be in the consumer's buffer.
        long expectedMillis = parts.consumers().isHandingOver() ? bufferedLimitMillis() : statedMillis;
        long limitMillis = Math.max(LATE_MILLIS, expectedMillis);
        long first = ready.firstUnparkedPosition();
        if (!isLate(first, LATE_MILLIS, expectedMillis, nowMillis)) {
            return null;
        } else if (ready.isOldestPagedOut()) {
            return describe(first, null, obstacle(first, nowMillis), nowMillis);
        }
        return ready.oldestInMemory(SAMPLE).stream()
                .filter(entry -> wasDue(entry, nowMillis - limitMillis))
                .min(Comparator.comparingLong(QueueEntry::position))
                .filter(entry -> isLate(entry.position(), LATE_MILLIS, expectedMillis, nowMillis))
                .map(entry ->
                        describe(entry.position(), keyOf(entry), obstacle(entry.position(), nowMillis), nowMillis))
                .orElse(null);
    }

    /** A delivery behind a consumer's job may wait in its buffer, or run in another handler. So it gets a job's time. */
    private @Nullable LateMessage lateBuffered(DeliveryScan scan, long nowMillis) {
        QueueEntry oldest = scan.oldestBuffered();
        return oldest != null && isLate(oldest.position(), HELD_MILLIS, expectedAgeMillis(), nowMillis)
                ? describe(oldest.position(), keyOf(oldest), Obstacle.ORDER, nowMillis)
                : null;
    }

    private long bufferedLimitMillis() {
        return Math.max(HELD_MILLIS, expectedAgeMillis());
    }

    /** Only its arrival is known of a buffered message, which may have waited for the expected time, and then been held as long. */
    private long expectedAgeMillis() {
        return 2 * settings.expectedWaitMillis();
    }

    /** A postponed message has waited only since it became due. */
    private boolean wasDue(QueueEntry entry, long atMillis) {
        return !ChosenTimes.isAhead(entry, atMillis, parts.storage().times());
    }

    private boolean isLate(long position, long usualMillis, long expectedMillis, long nowMillis) {
        Age age = age(position, nowMillis);
        return age.millis() >= Math.max(age.isSinceStart() ? RECOVERED_MILLIS : usualMillis, expectedMillis);
    }

    private Age age(long position, long nowMillis) {
        return position == Long.MAX_VALUE
                ? Age.NONE
                : new Age(ageMillis(position, nowMillis), parts.retries().isRecovered(position));
    }

    /** The time for which a message has waited for its key's old queue does not count. */
    private long ageMillis(long position, long nowMillis) {
        long arrivedMillis = nowMillis - arrivals.ageMillis(position, nowMillis);
        return nowMillis - Math.max(arrivedMillis, parts.gate().releasedAtMillis(position));
    }

    private Obstacle obstacle(long position, long nowMillis) {
        DeliveryControl control = parts.control();
        if (ready.isGated(position)) {
            return Obstacle.GATE;
        } else if (control.isAtLimit(nowMillis)) {
            return Obstacle.QUEUE;
        }
        return ready.head() == null && parts.consumers().count() > 0 ? Obstacle.DISK : Obstacle.CONSUMER;
    }

    private LateMessage describe(long position, byte @Nullable [] key, Obstacle obstacle, long nowMillis) {
        return new LateMessage(
                age(position, nowMillis),
                key,
                null,
                obstacle,
                null,
                obstacle == Obstacle.GATE || obstacle == Obstacle.QUEUE,
                trend.isShrinking(nowMillis) && hasMovedLately(nowMillis),
                false,
                null);
    }

    /** The ring's own statistics are on the publishers' nodes, and describe all past traffic instead of this backlog. */
    private byte @Nullable [] hotKey() {
        List<ByteBuffer> keys = Stream.concat(
                        ready.oldestInMemory(SAMPLE).stream(),
                        parts.unacked().entries().limit(SAMPLE))
                .map(entry -> ByteBuffer.wrap(keyOf(entry)))
                .toList();
        RingQueueStatus last = status;
        if (keys.size() < 2 * MIN_HOT_MESSAGES && parts.storage().pagedOut.count() > 0 && last != null) {
            return last.hotKey(); // Too few messages are in memory to revise it.
        }
        return keys.stream().collect(Collectors.groupingBy(key -> key, Collectors.counting())).entrySet().stream()
                .filter(count -> count.getValue() >= MIN_HOT_MESSAGES && 2 * count.getValue() > keys.size())
                .map(Map.Entry::getKey)
                .findAny()
                .map(RingQueueMeter::bytes)
                .orElse(null);
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    private byte[] keyOf(QueueEntry entry) {
        return KeyState.shortened(ring.keys().apply(entry.message()));
    }
}
