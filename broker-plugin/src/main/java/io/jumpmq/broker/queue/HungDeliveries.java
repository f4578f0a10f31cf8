package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.stats.RingQueueStatus.HELD_MILLIS;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.RingQueueStatus.Hang;
import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the hangs of a plain queue, by a periodic review. Only a consumer's earliest unsettled delivery is known to have reached a
 * handler, so that one is the consumer's <i>job</i>. It hangs if it stays so for too long, and no worker has extended it. All fetched
 * messages count as those of one consumer. A review reads each unsettled delivery once.
 */
final class HungDeliveries {
    /** A job may take twice as long as the longest that has completed lately, up to this time. */
    private static final long MAX_ALLOWED_MILLIS = 600_000;

    private static final long REMEMBERED_MILLIS = 3_600_000;

    private record Held(QueueEntry entry, int attempt) {}

    private final QueueParts parts;

    /** The jobs by position, with those that have returned to the queue after a delivery that lasted. */
    private Map<Long, WatchedJob> jobs = Map.of();

    /** The lowest position of an unsettled delivery. */
    private long headPosition = Long.MAX_VALUE;

    // The counters at the last review.
    private long acknowledged;
    private long otherwiseEnded;

    // The time that jobs may take because a long one has completed, and when that is forgotten.
    private long longJobMillis;
    private long forgetMillis = Long.MIN_VALUE;

    HungDeliveries(QueueParts parts) {
        this.parts = parts;
    }

    /** Returns the message that has hung longest; null if none hangs. */
    @Nullable Hang review(FeedingRing ring, long nowMillis) {
        boolean onlyAcknowledged = takeOnlyAcknowledged();
        Map<Long, WatchedJob> next = new HashMap<>();
        earliestDeliveries().values().stream()
                .filter(held -> !parts.unacked().isExtended(held.entry))
                .forEach(held -> next.put(held.entry.position(), jobOf(held, ring, nowMillis)));
        for (WatchedJob job : jobs.values()) {
            if (hasLeft(job)) {
                if (onlyAcknowledged && job.isHeld()) {
                    completed(nowMillis - job.deliveredMillis(), nowMillis);
                }
            } else if (!next.containsKey(job.position) && !isExtended(job) && job.returned()) {
                next.put(job.position, job);
            }
        }
        jobs = next;
        return longestHang();
    }

    private @Nullable Hang longestHang() {
        List<WatchedJob> hung = jobs.values().stream()
                .filter(WatchedJob::hangs)
                .sorted(Comparator.comparingLong((WatchedJob job) -> job.sinceMillis)
                        .thenComparingLong(job -> job.position))
                .toList();
        parts.overdue()
                .setUnlisted(
                        (int) hung.stream()
                                .filter(job -> parts.retries().stuckKey(job.position) == null)
                                .count(),
                        hung.isEmpty() ? QueueEntry.NEVER : hung.get(0).sinceMillis);
        return hung.isEmpty() ? null : describe(hung.get(0), hung.size());
    }

    private Map<@Nullable QueueConsumer, Held> earliestDeliveries() {
        UnackedMessages unacked = parts.unacked();
        Map<@Nullable QueueConsumer, Held> earliest = new HashMap<>();
        headPosition = Long.MAX_VALUE;
        unacked.scan(0, unacked.slots(), (entry, attempt) -> {
            headPosition = Math.min(headPosition, entry.position());
            Held other = earliest.get(entry.consumer());
            if (other == null || UnackedMessages.isEarlier(attempt, other.attempt)) {
                earliest.put(entry.consumer(), new Held(entry, attempt));
            }
        });
        if (parts.control().isPaused(DeliveryControl.Pause.RETIREMENT)) {
            earliest.remove(null); // The queue has passed these to other queues, which watch their own consumers.
        }
        return earliest;
    }

    private WatchedJob jobOf(Held held, FeedingRing ring, long nowMillis) {
        QueueEntry entry = held.entry;
        WatchedJob job = jobs.get(entry.position());
        if (job == null || !job.isContinuedBy(held.attempt)) {
            job = new WatchedJob(
                    entry.position(), KeyState.shortened(ring.keys().apply(entry.message())), nowMillis);
        }
        QueueConsumer consumer = entry.consumer();
        long allowedMillis = remembersLongJob(nowMillis) ? longJobMillis : HELD_MILLIS;
        job.seen(held.attempt, consumer == null ? null : consumer.tag(), allowedMillis, nowMillis);
        return job;
    }

    private @Nullable QueueEntry entryAt(long position) {
        return parts.unacked().get(position, parts.unacked().attemptAt(position));
    }

    private boolean isExtended(WatchedJob job) {
        QueueEntry entry = entryAt(job.position);
        return entry != null && parts.unacked().isExtended(entry);
    }

    /** A message that has returned is the oldest ready one, or is listed as stuck. */
    private boolean hasLeft(WatchedJob job) {
        return entryAt(job.position) == null
                && parts.ready().firstPosition() != job.position
                && parts.retries().stuckKey(job.position) == null;
    }

    /** Whether deliveries have been acknowledged since the last call, and none has been repeated, rejected or skipped. */
    private boolean takeOnlyAcknowledged() {
        QueueCounters counters = parts.counters();
        long others = counters.redelivered()
                + counters.deaths(DeathReason.REJECTED)
                + counters.deaths(DeathReason.DELIVERY_LIMIT);
        boolean result = counters.acknowledged() > acknowledged && others == otherwiseEnded;
        acknowledged = counters.acknowledged();
        otherwiseEnded = others;
        return result;
    }

    private void completed(long millis, long nowMillis) {
        long limit = Math.min(2 * millis, MAX_ALLOWED_MILLIS);
        if (limit > HELD_MILLIS) {
            longJobMillis = remembersLongJob(nowMillis) ? Math.max(longJobMillis, limit) : limit;
            forgetMillis = nowMillis + REMEMBERED_MILLIS;
        }
    }

    private Hang describe(WatchedJob job, int count) {
        QueueEntry entry = entryAt(job.position);
        QueueConsumer consumer = entry == null ? null : entry.consumer();
        // If several consumers hang, they probably wait for their service.
        HungMessage again = entry != null
                        && consumer != null
                        && entry.redelivered()
                        && job.hasHadTime()
                        && !entry.relayed()
                        && !consumer.mayHangOnSkipped()
                        && count == 1
                        && job.position == headPosition
                ? new HungMessage(parts.ready().keyOf(entry.message()), job.position)
                : null;
        return new Hang(
                job.key,
                job.position,
                job.sinceMillis,
                job.consumerTag(),
                job.isHeld(),
                job.deliveries(),
                again,
                count);
    }

    /** Whether a delivery was a consumer's job at the last review, or is extended. Any other may still wait for a handler. */
    boolean isRunning(QueueEntry entry) {
        WatchedJob job = jobs.get(entry.position());
        return (job != null && job.isHeld()) || parts.unacked().isExtended(entry);
    }

    /** The lowest position of an unsettled delivery at the last review; {@link Long#MAX_VALUE} if there was none. */
    long headPosition() {
        return headPosition;
    }

    boolean remembersLongJob(long nowMillis) {
        return nowMillis < forgetMillis;
    }
}
