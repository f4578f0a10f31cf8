package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.queue.stored.DeathReason;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a queue gives up more than a quarter of its messages, because consumers reject them or they reach the
 * delivery limit. It compares periodic samples of the queue's counters, so it costs nothing per message. One thread
 * samples, and any thread may read.
 *
 * <p>Each message that is given up adds three points to a score, and each that is consumed takes one away. The share is
 * large while the score is at its maximum. So the rule is the same at any rate, and a few failures that happen to come
 * together do not meet it.
 */
public final class GiveUpMeter {
    /** How long a period is reported after its last message. */
    public static final long REPORT_MILLIS = 600_000;

    private static final int POINTS = 3;

    /** Ten messages in a row reach this score. */
    private static final int MAX_SCORE = 10 * POINTS;

    private record Sample(long consumed, long rejected, long atLimit, long dropped) {
        static final Sample ZERO = new Sample(0, 0, 0, 0);

        long givenUp() {
            return rejected + atLimit;
        }
    }

    private final QueueCounters counters;
    private Sample previous = Sample.ZERO;
    private long score;

    // The counters before the period that is reported, or that may come to be, and when it began.
    private Sample start = Sample.ZERO;
    private long sinceMillis;

    private long lastDropMillis;

    private volatile @Nullable GiveUps latest;

    public GiveUpMeter(QueueCounters counters) {
        this.counters = counters;
    }

    /** Call it every few seconds while the queue is active. */
    public void sample(long nowMillis) {
        Sample now = new Sample(
                counters.acknowledged() + counters.deliveredNoAck() + counters.gotNoAck(),
                counters.rejectedByConsumers(),
                counters.deaths(DeathReason.DELIVERY_LIMIT),
                counters.droppedFailures());
        GiveUps reported = recent(nowMillis);
        boolean wasCalm = score == 0 && reported == null;
        long givenUp = now.givenUp() - previous.givenUp();
        score = Math.max(0, Math.min(MAX_SCORE, score + POINTS * givenUp - (now.consumed - previous.consumed)));
        boolean isLarge = givenUp > 0 && score == MAX_SCORE;
        lastDropMillis = now.dropped > previous.dropped ? nowMillis : lastDropMillis;
        // A queue that now keeps its dead letters begins a new period, so that its old drops are no longer reported.
        boolean hasOldDrops = now.dropped > start.dropped && nowMillis - lastDropMillis >= REPORT_MILLIS;
        if (wasCalm || (isLarge && hasOldDrops)) {
            start = previous;
            sinceMillis = nowMillis;
        }
        previous = now;
        if (isLarge) {
            long rejected = now.rejected - start.rejected;
            long atLimit = now.atLimit - start.atLimit;
            report(nowMillis, now.consumed - start.consumed + rejected + atLimit, rejected, atLimit);
        } else if (reported != null) { // A dead letter is dropped only when its target has answered.
            report(reported.lastMillis(), reported.finished(), reported.rejected(), reported.atLimit());
        }
    }

    private void report(long lastMillis, long finished, long rejected, long atLimit) {
        long dropped = Math.min(rejected + atLimit, previous.dropped - start.dropped);
        latest = new GiveUps(sinceMillis, lastMillis, finished, rejected, atLimit, dropped);
    }

    /** Null unless the share has been large in the last ten minutes. */
    public @Nullable GiveUps recent(long nowMillis) {
        GiveUps period = latest;
        return period != null && nowMillis - period.lastMillis() < REPORT_MILLIS ? period : null;
    }
}
