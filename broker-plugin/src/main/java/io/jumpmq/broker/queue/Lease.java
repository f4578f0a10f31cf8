package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;

/** A queue's {@code x-expires}: the time for which it may stay unused. */
final class Lease {
    private final Consumers consumers;
    private long durationMillis = QueueEntry.NEVER;
    private long endMillis = QueueEntry.NEVER;
    private boolean hasExpired;

    Lease(Consumers consumers) {
        this.consumers = consumers;
    }

    void adopt(QueueSettings settings, long nowMillis) {
        durationMillis = settings.expiresMillis().orElse(QueueEntry.NEVER);
        renew(nowMillis);
    }

    /** The queue was used, or its consumers have changed. The lease runs only while there are none. */
    void renew(long nowMillis) {
        hasExpired = false;
        endMillis = consumers.count() == 0 ? QueueLimits.later(nowMillis, durationMillis) : QueueEntry.NEVER;
    }

    /** Ends the lease for good, without expiry. */
    void cancel() {
        durationMillis = QueueEntry.NEVER;
        renew(0);
    }

    /** Returns true once, when the time has passed. */
    boolean expire(long nowMillis) {
        if (endMillis > nowMillis) {
            return false;
        }
        endMillis = QueueEntry.NEVER;
        hasExpired = true;
        return true;
    }

    boolean hasExpired() {
        return hasExpired;
    }

    long endMillis() {
        return endMillis;
    }
}
