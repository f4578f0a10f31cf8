package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.stats.LateMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message that the reviews of {@link HungDeliveries} have found in a handler. A plain queue cannot tell a consumer timeout from
 * a requeue, so this follows the message through all deliveries that <i>last</i>: those that two reviews have seen.
 */
final class WatchedJob {
    /** A deployment may interrupt a long job once, so the times of a message's deliveries add up only from this one on. */
    private static final int REPEATED = 3;

    final long position;
    final byte[] key;
    final long sinceMillis;

    private int deliveries;
    private long earlierMillis;
    private boolean hangs;

    // Its latest delivery.
    private int attempt;
    private @Nullable String consumerTag;
    private long deliveredMillis;
    private long heldMillis;
    private boolean isHeld;

    WatchedJob(long position, byte[] key, long nowMillis) {
        this.position = position;
        this.key = key;
        this.sinceMillis = nowMillis;
    }

    /** Whether a delivery continues this job. After one that has ended quickly, the message fails instead of hanging. */
    boolean isContinuedBy(int newAttempt) {
        return newAttempt == attempt || heldMillis > 0;
    }

    /** @param allowedMillis the time for which a job may run */
    void seen(int seenAttempt, @Nullable String tag, long allowedMillis, long nowMillis) {
        if (seenAttempt != attempt) {
            attempt = seenAttempt;
            consumerTag = tag;
            deliveries++;
            earlierMillis += heldMillis;
            deliveredMillis = nowMillis;
        }
        isHeld = true;
        heldMillis = nowMillis - deliveredMillis;
        hangs |= heldMillis + (deliveries >= REPEATED ? earlierMillis : 0) >= allowedMillis;
    }

    /** Notes that it waits for its next delivery, or behind another one. Returns whether it is still worth watching. */
    boolean returned() {
        isHeld = false;
        return heldMillis > 0;
    }

    boolean hangs() {
        return hangs;
    }

    /** Whether its latest delivery has had time to succeed. Shorter ones may end because the consumer keeps crashing. */
    boolean hasHadTime() {
        return heldMillis >= LateMessage.LATE_MILLIS;
    }

    boolean isHeld() {
        return isHeld;
    }

    int deliveries() {
        return deliveries;
    }

    long deliveredMillis() {
        return deliveredMillis;
    }

    @Nullable String consumerTag() {
        return consumerTag;
    }
}
