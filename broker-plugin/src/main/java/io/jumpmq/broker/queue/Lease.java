package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;

/** For how long a queue has been unused, and its {@code x-expires}: the time for which it may stay so. */
final class Lease {
    private final Consumers consumers;
    private long durationMillis = QueueEntry.NEVER;
    private long endMillis = QueueEntry.NEVER;
    private boolean hasExpired;
    private volatile long unusedSinceMillis = QueueEntry.NEVER;
    private volatile long backlogSinceMillis;
    private boolean hasHadConsumer;
    private volatile long missesConsumerSinceMillis = QueueEntry.NEVER;

    Lease(Consumers consumers) {
        this.consumers = consumers;
    }

    void adopt(QueueSettings settings, long nowMillis) {
        durationMillis = settings.expiresMillis().orElse(QueueEntry.NEVER);
        renew(nowMillis);
    }

    /**
     * Restarts the lease, because the queue was used or its consumers have changed. The lease runs only while the queue
     * has no consumers and is not paused by an operator.
     */
    void renew(long nowMillis) {
        hasExpired = false;
        boolean isUnused = consumers.count() == 0 && !consumers.control().isPaused(DeliveryControl.Pause.OPERATOR);
        endMillis = isUnused ? QueueLimits.later(nowMillis, durationMillis) : QueueEntry.NEVER;
        unusedSinceMillis = isUnused ? Math.min(unusedSinceMillis, nowMillis) : QueueEntry.NEVER;
        hasHadConsumer |= consumers.count() > 0;
        missesConsumerSinceMillis = isUnused ? missesConsumerSinceMillis : QueueEntry.NEVER;
    }

    /** Restarts the lease for a {@code basic.get}. Unlike a declaration, that also restarts {@link #unusedSinceMillis}. */
    void fetched(long nowMillis) {
        unusedSinceMillis = QueueEntry.NEVER;
        missesConsumerSinceMillis = QueueEntry.NEVER;
        renew(nowMillis);
    }

    /** Notes whether messages wait for a consumer. To be called every few seconds while they do, and once afterwards. */
    void review(boolean hasBacklog, long nowMillis) {
        missesConsumerSinceMillis = hasBacklog && hasHadConsumer && unusedSinceMillis != QueueEntry.NEVER
                ? Math.min(missesConsumerSinceMillis, nowMillis)
                : QueueEntry.NEVER;
    }

    /**
     * Since when a queue that once had a consumer has been unused with a backlog. The ages of its messages do not tell that, because
     * a TTL or a length limit keeps them young. Any thread may call it.
     */
    long missesConsumerSinceMillis() {
        return missesConsumerSinceMillis;
    }

    /** Since when the queue has had no consumer, no {@code basic.get} and no pause. Any thread may call it. */
    long unusedSinceMillis() {
        return unusedSinceMillis;
    }

    /** Notes that a message arrives while none is ready. */
    void backlogBegins(long nowMillis) {
        if (unusedSinceMillis != QueueEntry.NEVER) {
            backlogSinceMillis = nowMillis;
        }
    }

    /** When a backlog last began while the queue was unused; 0 if none has. Any thread may call it. */
    long backlogSinceMillis() {
        return backlogSinceMillis;
    }

    /** Cancels the lease, so that the queue never expires. */
    void cancel() {
        durationMillis = QueueEntry.NEVER;
        renew(0);
    }

    /** Returns true on the first call after the lease has run out. */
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
