package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.metrics.QueueEvent;

/** Counts unsuccessful attempts, and decides what each costs its message. One that an outage could explain is free. */
final class Attempts {
    /** What an unsuccessful attempt costs its message. */
    enum Cost {
        /** The attempt does not count towards the delivery limit, because of its outcome. */
        RETURN,
        FAILURE,
        /** A failure of a message that a false outage has kept beyond the time of its last retry. Its next is due at once. */
        OVERDUE_FAILURE,
        /** The attempt does not count, because an outage could explain it. */
        EXCUSED,
        /** The attempt does not count, and the retry waits for the end of an outage. */
        WAIT_FOR_SERVICE,
        /** The message has reached the delivery limit, and its key waits for an operator. */
        PAUSE,
        DEAD_LETTER;

        boolean isFailure() {
            return this == FAILURE || this == OVERDUE_FAILURE || this == PAUSE;
        }

        boolean isExcused() {
            return this == EXCUSED || this == WAIT_FOR_SERVICE;
        }
    }

    /** Each hang may cost a consumer or one of its threads, so a message gets fewer timeouts than other failures. */
    private static final int MAX_TIMEOUTS = 2;

    private final QueueOutput output;
    private long unsuccessful;
    private long timeouts;

    Attempts(QueueOutput output) {
        this.output = output;
    }

    /** Counts an attempt in a plain queue, which knows neither outages nor a limit on timeouts. */
    Cost countPlain(QueueEntry entry, Requeue requeue, RetrySettings retry) {
        countReturn(entry, requeue);
        boolean isFailure = requeue.how().isFailure(retry);
        return charge(entry, isFailure, isFailure && requeue.isLastAttempt(entry), retry.pausesAtLimit());
    }

    /** Counts an attempt in an elastic queue, for its message and as evidence of an outage. */
    Cost countKeyed(
            QueueEntry entry, Requeue requeue, KeyState key, Outages outages, QueueSettings settings, long nowMillis) {
        RetrySettings retry = settings.retry();
        countReturn(entry, requeue);
        boolean isTimeout = requeue.how() == Settlement.TIMEOUT;
        if (isTimeout) {
            timeouts++;
            output.report(new QueueEvent.DeliveryTimedOut(key.key));
        }
        boolean countsTimeout = isTimeout && retry.incidents().limitsTimeouts() && key.position == entry.position();
        boolean isFailure = requeue.how().isFailure(retry);
        boolean isLastFailure = isFailure && requeue.isLastAttempt(entry);
        boolean isLast = isLastFailure || (countsTimeout && key.timeouts + 1 >= MAX_TIMEOUTS);

        boolean isOverdue = requeue.haveRetriesEnded(retry, nowMillis - key.sinceMillis);
        Outage.Excuse excuse =
                outages.failed(key, entry, requeue.recipient() == Recipient.GET, isLast, isOverdue, nowMillis);
        if (excuse == Outage.Excuse.WAIT) {
            return Cost.WAIT_FOR_SERVICE;
        } else if (excuse == Outage.Excuse.RETRY && isFailure) {
            return Cost.EXCUSED;
        }
        key.timeouts += countsTimeout ? 1 : 0;
        // The user has not set the limit on timeouts, so reaching it must not drop a message.
        boolean wouldDropUnasked = !isLastFailure && settings.deadLetterExchange() == null;
        Cost cost = charge(entry, isFailure, isLast, retry.pausesAtLimit() || wouldDropUnasked);
        return cost == Cost.FAILURE && excuse == Outage.Excuse.DISPROVED ? Cost.OVERDUE_FAILURE : cost;
    }

    private void countReturn(QueueEntry entry, Requeue requeue) {
        unsuccessful += requeue.recipient() == Recipient.CONSUMER ? 1 : 0;
        entry.countReturn();
    }

    private static Cost charge(QueueEntry entry, boolean isFailure, boolean isLast, boolean pauses) {
        if (isFailure) {
            entry.countFailure();
        }
        if (isLast) {
            return pauses ? Cost.PAUSE : Cost.DEAD_LETTER;
        }
        return isFailure ? Cost.FAILURE : Cost.RETURN;
    }

    /** The number of consumers' unsuccessful attempts. */
    long unsuccessful() {
        return unsuccessful;
    }

    long timeouts() {
        return timeouts;
    }
}
