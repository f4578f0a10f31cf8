package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.stats.LateMessage.LATE_MILLIS;
import static io.jumpmq.broker.queue.stats.RingQueueStatus.HELD_MILLIS;

import io.jumpmq.broker.queue.backlog.PriorityBacklog;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.elastic.balancing.ArrivalTimes;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.retry.ChosenTimes;
import io.jumpmq.broker.queue.retry.KeyState;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the {@link RingQueueStatus} of a plain queue. It learns the ages of messages from the queue's next position at each
 * review, so the path of a message does nothing for it. A review is linear in the unsettled deliveries, and reads a
 * limited number of ready messages. The rules are in {@code docs/internals/verdicts.md}.
 */
final class RingQueueMeter {
    /** A message from before this leader's start has an unknown age, and is late once consumers have had this long to return. */
    private static final long RECOVERED_MILLIS = 10_000;

    /** So many ready messages, and so many unsettled ones, are searched for a hot key. */
    private static final int SAMPLE = 200;

    private static final int MIN_HOT_MESSAGES = 20;

    private final QueueParts parts;
    private final PriorityBacklog ready;
    private final HungDeliveries hangs;
    private final ArrivalTimes arrivals = new ArrivalTimes();
    private final BacklogTrend trend = new BacklogTrend();

    /** The messages before this position have an arrival time. */
    private long datedPosition;

    // How many messages consumers had finished at the last review, and since when they owe another.
    private long finished = -1;
    private long stillSinceMillis = QueueEntry.NEVER;

    private volatile boolean hasMessages;
    private volatile @Nullable RingQueueStatus status;

    RingQueueMeter(QueueParts parts, PriorityBacklog ready, long nowMillis) {
        this.parts = parts;
        this.ready = ready;
        this.hangs = new HungDeliveries(parts);
        this.datedPosition = parts.storage().nextPosition();
        arrivals.start(nowMillis);
    }

    /** To be called every few seconds while the queue has messages, and once afterwards. */
    void review(FeedingRing ring, long nowMillis) {
        int messages = ready.count() - ready.parkedCount() + parts.unacked().count();
        sample(messages, nowMillis);
        RingQueueStatus.Hang hang = hangs.review(ring, nowMillis);
        LateMessage late = lateReady(ring, nowMillis);
        late = late == null ? lateUnsettled(ring, nowMillis) : late;
        boolean standsStill =
                messages > (hang == null ? 1 : hang.count()) && stillSinceMillis <= nowMillis - LATE_MILLIS;
        hasMessages = ready.count() > 0 || parts.unacked().count() > 0;
        status = hang == null && late == null
                ? null
                : new RingQueueStatus(ring.name(), hang, late, late == null ? null : hotKey(ring), standsStill);
    }

    /** Null if nothing troubled the queue at the last review. Any thread may call it. */
    @Nullable RingQueueStatus status() {
        return status;
    }

    /** As of the last review. Any thread may call it. */
    boolean hasMessages() {
        return hasMessages;
    }

    /** Whether it knows something that still matters once the queue is empty. */
    boolean remembersLongJob(long nowMillis) {
        return hangs.remembersLongJob(nowMillis);
    }

    private void sample(int messages, long nowMillis) {
        if (datedPosition != parts.storage().nextPosition()) {
            arrivals.note(datedPosition, nowMillis);
            datedPosition = parts.storage().nextPosition();
        }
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
    }

    private @Nullable LateMessage lateReady(FeedingRing ring, long nowMillis) {
        long first = ready.firstUnparkedPosition();
        if (!isLate(first, LATE_MILLIS, nowMillis)) {
            return null;
        } else if (ready.isOldestPagedOut()) {
            return describe(first, null, obstacle(first, nowMillis), nowMillis);
        }
        QueueEntry late = oldestLate(ready.oldestInMemory(SAMPLE).stream(), LATE_MILLIS, nowMillis);
        return late == null
                ? null
                : describe(late.position(), keyOf(late, ring), obstacle(late.position(), nowMillis), nowMillis);
    }

    /** A delivery behind a consumer's job may wait in its buffer, or run in another handler. So it gets a job's time. */
    private @Nullable LateMessage lateUnsettled(FeedingRing ring, long nowMillis) {
        QueueEntry late = isLate(hangs.headPosition(), HELD_MILLIS, nowMillis)
                ? oldestLate(parts.unacked().entries().filter(entry -> !hangs.isRunning(entry)), HELD_MILLIS, nowMillis)
                : null;
        return late == null ? null : describe(late.position(), keyOf(late, ring), Obstacle.ORDER, nowMillis);
    }

    /** A postponed message has waited only since it became due. */
    private @Nullable QueueEntry oldestLate(Stream<QueueEntry> entries, long limitMillis, long nowMillis) {
        return entries.filter(entry -> !ChosenTimes.isAhead(
                        entry, nowMillis - limitMillis, parts.storage().times()))
                .min(Comparator.comparingLong(QueueEntry::position))
                .filter(entry -> isLate(entry.position(), limitMillis, nowMillis))
                .orElse(null);
    }

    private boolean isLate(long position, long limitMillis, long nowMillis) {
        Age age = age(position, nowMillis);
        return age.millis() >= (age.isSinceStart() ? RECOVERED_MILLIS : limitMillis);
    }

    private Age age(long position, long nowMillis) {
        return position == Long.MAX_VALUE
                ? Age.NONE
                : new Age(
                        arrivals.ageMillis(position, nowMillis), parts.retries().isRecovered(position));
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
                trend.isShrinking(nowMillis) && stillSinceMillis > nowMillis - LATE_MILLIS,
                false,
                null,
                null);
    }

    /** The ring's own statistics are on the publishers' nodes, and describe all past traffic instead of this backlog. */
    private byte @Nullable [] hotKey(FeedingRing ring) {
        List<ByteBuffer> keys = Stream.concat(
                        ready.oldestInMemory(SAMPLE).stream(),
                        parts.unacked().entries().limit(SAMPLE))
                .map(entry -> ByteBuffer.wrap(keyOf(entry, ring)))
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

    private static byte[] keyOf(QueueEntry entry, FeedingRing ring) {
        return KeyState.shortened(ring.keys().apply(entry.message()));
    }
}
