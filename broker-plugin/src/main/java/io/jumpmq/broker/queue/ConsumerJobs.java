package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.stats.RingQueueStatus.HELD_MILLIS;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.settings.QueueSettings;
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
 * Follows the jobs of a ring's plain queue from one review to the next. Only a consumer's earliest unsettled delivery is known to
 * have reached a handler, so that one is the consumer's <i>job</i>. It hangs if it stays so for too long, and no worker has extended it.
 * The consumer's channel may report that even the job {@linkplain WatchedJob still waits}.
 */
final class ConsumerJobs {
    /** A job may take twice as long as the longest that has completed lately, up to this time. */
    private static final long MAX_ALLOWED_MILLIS = 600_000;

    private static final long REMEMBERED_MILLIS = 3_600_000;

    private final QueueParts parts;

    /** The jobs by position, with those that have returned to the queue after a delivery that lasted. */
    private Map<Long, WatchedJob> jobs = Map.of();

    /** The jobs that hang, the oldest first. */
    private List<WatchedJob> hung = List.of();

    private long allowedMillis;

    /** Whether the user has stated a wait. A job that outlasts it is no countdown, even if its consumer has passed it. */
    private boolean isWaitStated;

    // The counters at the last review.
    private long acknowledged;
    private long otherwiseEnded;

    // The time that jobs may take because a long one has completed, and when that is forgotten.
    private long longJobMillis;
    private long forgetMillis = Long.MIN_VALUE;

    ConsumerJobs(QueueParts parts) {
        this.parts = parts;
    }

    void review(DeliveryScan scan, FeedingRing ring, QueueSettings settings, long nowMillis) {
        long timeoutMillis = settings.consumerTimeoutMillis().orElse(0);
        boolean onlyAcknowledged = takeOnlyAcknowledged();
        // A retiring queue passes its fetched messages to other queues, which watch their own consumers.
        boolean isRetiring = parts.control().isPaused(DeliveryControl.Pause.RETIREMENT);
        Map<Long, WatchedJob> next = new HashMap<>();
        scan.earliestOfEachConsumer()
                .filter(held -> !parts.unacked().isExtended(held.entry()))
                .filter(held -> !isRetiring || held.entry().consumer() != null)
                .forEach(held -> {
                    WatchedJob job = jobOf(held, ring, nowMillis);
                    job.seen(held, timeoutMillis, nowMillis);
                    next.put(job.position, job);
                });
        for (WatchedJob job : jobs.values()) {
            if (hasLeft(job)) {
                if (onlyAcknowledged && job.isHeld()) {
                    completed(job.neededMillis(nowMillis), nowMillis);
                }
            } else if (!next.containsKey(job.position) && !isExtended(job) && job.returned(timeoutMillis)) {
                next.put(job.position, job);
            }
        }
        jobs = next;
        isWaitStated = settings.statedWaitMillis().orElse(0) > 0;
        allowedMillis =
                Math.max(remembersLongJob(nowMillis) ? longJobMillis : HELD_MILLIS, settings.expectedWaitMillis());
        hung = jobs.values().stream()
                .filter(job -> job.hangs(allowedMillis))
                .sorted(Comparator.comparingLong(WatchedJob::sinceMillis).thenComparingLong(job -> job.position))
                .toList();
    }

    private WatchedJob jobOf(DeliveryScan.Held held, FeedingRing ring, long nowMillis) {
        QueueEntry entry = held.entry();
        WatchedJob job = jobs.get(entry.position());
        return job != null && job.isContinuedBy(held.attempt())
                ? job
                : new WatchedJob(
                        entry.position(), KeyState.shortened(ring.keys().apply(entry.message())), nowMillis);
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

    /** The number of jobs that hang. */
    int hungCount() {
        return hung.size();
    }

    /** The number of those whose messages are not listed as failing. */
    int unlistedCount() {
        return (int) hung.stream()
                .filter(job -> parts.retries().stuckKey(job.position) == null)
                .count();
    }

    /**
     * The message that has hung longest; null if none hangs. One that its consumer has passed comes last.
     *
     * @param head see {@link DeliveryScan#head}
     */
    @Nullable Hang longestHang(DeliveryScan.@Nullable Held head, boolean standsStill, long nowMillis) {
        if (hung.isEmpty()) {
            return null;
        }
        WatchedJob job = hung.stream()
                .filter(one -> !one.isPassed(nowMillis))
                .findFirst()
                .orElse(hung.get(0));
        QueueEntry entry = entryAt(job.position);
        QueueConsumer consumer = entry == null ? null : entry.consumer();
        // If several consumers hang, they probably wait for their service.
        HungMessage again = entry != null
                        && consumer != null
                        && job.hangsAgain(allowedMillis)
                        && !entry.relayed()
                        && !consumer.mayHangOnSkipped()
                        && hung.size() == 1
                        && head != null
                        && job.position == head.entry().position()
                ? new HungMessage(parts.ready().keyOf(entry.message()), job.position)
                : null;
        return new Hang(
                job.key,
                job.position,
                job.sinceMillis(),
                job.consumerTag(),
                job.isHeld(),
                job.isBlocked(allowedMillis),
                job.isPassed(nowMillis) && !standsStill && !isWaitStated,
                job.deliveries(),
                again,
                hung.size());
    }

    boolean remembersLongJob(long nowMillis) {
        return nowMillis < forgetMillis;
    }
}
