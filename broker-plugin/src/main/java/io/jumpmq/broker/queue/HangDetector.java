package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.broker.queue.stats.StuckFigures;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the deliveries that stay unacknowledged for too long. An elastic queue knows the age of each delivery, and has {@link
 * ElasticHangs}. A plain queue learns ages only from its reviews, and has {@link PlainHangs}. No delivery hangs within the queue's
 * {@linkplain #expectedWaitMillis expected wait}.
 */
sealed interface HangDetector permits ElasticHangs, PlainHangs {
    /** Workers that wait for one service stop at different times, so one counts as stalled before it is listed. */
    long STALL_MILLIS = KeyOperations.OVERDUE_MILLIS / 2;

    /**
     * The result of a review.
     *
     * @param keys the number of keys that hang, without those that are listed as failing
     * @param arePassed see {@link StuckFigures#areOverduePassed}
     * @param again see {@link StuckFigures#hangsAgain}
     */
    record Hangs(
            int keys,
            long sinceMillis,
            boolean arePassed,
            @Nullable HungMessage again) {
        static final Hangs NONE = new Hangs(0, QueueEntry.NEVER, false, null);

        /** Adds these keys to the statistics of the failing ones. */
        StuckFigures addTo(StuckFigures failing) {
            return new StuckFigures(
                    failing.stuckKeys() + keys,
                    keys,
                    arePassed,
                    again,
                    failing.crashingKeys(),
                    failing.crashesAgain(),
                    failing.parkedKeys(),
                    failing.pausedKeys(),
                    failing.postponedKeys(),
                    failing.parkedMessages(),
                    failing.heldBuckets(),
                    Math.min(failing.oldestSinceMillis(), sinceMillis));
        }
    }

    void adopt(QueueSettings settings);

    /** How long the user allows a message to wait or to stay unacknowledged; 0 if that is unknown. Any thread may call it. */
    long expectedWaitMillis();

    /** To be called every few seconds. */
    void review(long nowMillis);

    /** As of the last review. Any thread may call it. */
    Hangs hangs();

    /**
     * Returns one unsettled delivery for each key that is not failing or paused, if it has reached both this age and the
     * expected wait. It omits the deliveries that are extended, or only wait in the prefetch of a consumer or a channel that is working.
     *
     * <p>They are in the order of delivery, also within a millisecond. A consumer with one handler hangs on the first,
     * and has not begun the others.
     */
    List<QueueEntry> find(long minAgeMillis, long nowMillis);

    /** The age of a delivery that {@link #find} has returned. */
    long ageMillis(QueueEntry entry, long nowMillis);

    /** Whether a delivery has spent some of this period behind other consumers' deliveries, on a channel that was working. */
    static boolean waitsInLine(QueueEntry entry, long periodMillis, long nowMillis) {
        QueueConsumer consumer = entry.consumer();
        return consumer != null && consumer.channel().hasWaitedWithin(periodMillis, nowMillis);
    }

    /** Returns a test of whether something else than its message may keep a delivery unsettled. */
    Predicate<QueueEntry> mayBeBlameless(long nowMillis);
}
