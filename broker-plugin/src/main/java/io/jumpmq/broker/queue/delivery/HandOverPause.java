package io.jumpmq.broker.queue.delivery;

import static io.jumpmq.broker.queue.log.QueueEntry.NEVER;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.ChannelProgress;

/**
 * Takes a queue from its active consumer for the sake of balance. It pauses deliveries until that consumer has settled all. If the
 * consumer stalls, the pause ends, and another follows after a back-off.
 *
 * <p>A pause costs nothing while no message waits, while the consumer has no room for one, or while its client is still working
 * through the earlier deliveries of other queues. Otherwise the consumer has stalled if
 *
 * <ul>
 * <li>it settles nothing within the queue's {@link Patience}, whose lower limit doubles with each failed pause; or
 * <li>it takes much longer for all its deliveries than its rate before the pause predicts, as when it holds many for a countdown.
 * </ul>
 *
 * <p>The back-off is ten times the time that may have been lost, so a consumer that never settles all keeps nine tenths of its rate.
 */
final class HandOverPause {
    /** Failed pauses double the back-off up to this time. */
    private static final long MAX_DOUBLED_MILLIS = 600_000;

    private static final int BACK_OFF_FACTOR = 10;

    private final QueueConsumer consumer;
    private final Patience patience;
    private final SpreadLimits limits;
    private long stallMillis;
    private long backOffMillis;
    private long retryAtMillis = Long.MIN_VALUE;

    /** When the present pause, or the present time without one, began. */
    private long sinceMillis;

    /** How many deliveries the consumer had settled at the end of the last pause. */
    private int settledBefore;

    private boolean isPausing;

    // The present pause.
    private int outstanding;
    private long predictedMillis;
    private boolean isMessageWaiting;
    private long waitingSinceMillis;
    private long stillSinceMillis;

    HandOverPause(Patience patience, SpreadLimits limits, long nowMillis) {
        this.consumer = patience.consumer;
        this.patience = patience;
        this.limits = limits;
        this.stallMillis = limits.stallMillis();
        resume(nowMillis);
    }

    /** Begins, continues or ends a pause, and returns whether another consumer may take over now. */
    boolean advance(long nowMillis) {
        if (!isPausing && nowMillis >= retryAtMillis) {
            pause(nowMillis);
        }
        if (consumer.unacknowledged() == 0) {
            return true;
        } else if (isPausing) {
            noteProgress(nowMillis);
            if (nowMillis >= timeoutAtMillis()) {
                backOff(nowMillis);
            }
        }
        return false;
    }

    private void pause(long nowMillis) {
        int settled = patience.settledNow() - settledBefore;
        outstanding = consumer.unacknowledged();
        predictedMillis = settled > 0 ? (nowMillis - sinceMillis) * outstanding / settled : NEVER;
        isPausing = true;
        sinceMillis = nowMillis;
        isMessageWaiting = false;
        waitingSinceMillis = NEVER;
    }

    private void noteProgress(long nowMillis) {
        if (isMessageWaiting && (waitingSinceMillis == NEVER || waitsInMovingLine(nowMillis))) {
            waitingSinceMillis = nowMillis;
            stillSinceMillis = nowMillis;
        }
        if (consumer.unacknowledged() < outstanding && isMessageWaiting) {
            stillSinceMillis = nowMillis;
        }
        outstanding = consumer.unacknowledged();
    }

    private boolean waitsInMovingLine(long nowMillis) {
        long periodMillis = patience.inPauseMillis(stallMillis) + ChannelProgress.INTERVAL_MILLIS;
        return consumer.channel().hasWaitedWithin(periodMillis, nowMillis);
    }

    private long timeoutAtMillis() {
        if (waitingSinceMillis == NEVER || !consumer.hasRoom()) {
            return NEVER;
        }
        long overdueMillis =
                predictedMillis == NEVER ? NEVER : waitingSinceMillis + 2 * predictedMillis + allowedMillis();
        return Math.min(stalledAtMillis(), overdueMillis);
    }

    private long stalledAtMillis() {
        return stillSinceMillis + allowedMillis();
    }

    /** While the channel has a backlog, only its next report can tell whether the consumer's next delivery waits in the line. */
    private long allowedMillis() {
        boolean awaitsReport = consumer.channel().hasBacklog(stillSinceMillis);
        return patience.inPauseMillis(stallMillis + (awaitsReport ? ChannelProgress.INTERVAL_MILLIS : 0));
    }

    private void backOff(long nowMillis) {
        long lostMillis = nowMillis - (nowMillis >= stalledAtMillis() ? stillSinceMillis : waitingSinceMillis);
        backOffMillis = Math.max(
                BACK_OFF_FACTOR * Math.min(Patience.MAX_MILLIS, lostMillis),
                Math.min(MAX_DOUBLED_MILLIS, 2 * backOffMillis));
        retryAtMillis = nowMillis + backOffMillis;
        stallMillis = Math.min(limits.lastStallMillis(), 2 * stallMillis);
        resume(nowMillis);
    }

    /** Ends the pause, if there is one, without a back-off. */
    void cancel(long nowMillis) {
        if (isPausing) {
            resume(nowMillis);
        }
    }

    private void resume(long nowMillis) {
        isPausing = false;
        sinceMillis = nowMillis;
        settledBefore = patience.settledNow();
    }

    /** Whether a message that is ready must wait. */
    boolean holdsBackMessage() {
        isMessageWaiting = true;
        return isPausing;
    }

    /** Whether only the pause keeps messages from the consumer. */
    boolean delaysMessages() {
        return isPausing && consumer.hasRoom();
    }

    /** The next time at which {@link #advance} has work. */
    long nextDeadline() {
        if (!isPausing) {
            return Math.max(sinceMillis, retryAtMillis);
        } else if (isMessageWaiting && waitingSinceMillis == NEVER) {
            return sinceMillis; // The time of that message's arrival must be noted.
        }
        return timeoutAtMillis();
    }
}
