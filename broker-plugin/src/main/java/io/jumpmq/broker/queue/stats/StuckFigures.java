package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * A queue's stuck keys, for metrics. In a plain queue, each failing message counts as a key.
 *
 * @param stuckKeys the keys that are retrying, paused, redelivered or, in an elastic queue or on a ring, unacknowledged for too long
 * @param overdueKeys those of them that are unacknowledged for too long
 * @param areOverduePassed whether there are such keys, their consumers have gone on to later messages, nothing waits for them,
 *     and the user has stated no wait that they exceed
 * @param hangsAgain the oldest overdue delivery whose message is redelivered and to blame for the hang; null if none is
 * @param crashingKeys those of them whose last attempt was a trial in which the consumer went away
 * @param crashesAgain whether the message of one of those had failed before
 * @param parkedKeys the keys that wait for a retry, a postponed message or an operator while other keys pass them
 * @param postponedKeys the keys whose message a worker has postponed. They are not stuck
 * @param parkedMessages the ready messages that are known to belong to parked keys
 * @param heldBuckets buckets that wait as a whole, because the node has no memory for their parked keys
 * @param oldestSinceMillis since when the oldest key is stuck, by the queue's clock; {@link Long#MAX_VALUE} if no key
 *     is stuck
 */
public record StuckFigures(
        int stuckKeys,
        int overdueKeys,
        boolean areOverduePassed,
        @Nullable HungMessage hangsAgain,
        int crashingKeys,
        boolean crashesAgain,
        int parkedKeys,
        int pausedKeys,
        int postponedKeys,
        long parkedMessages,
        int heldBuckets,
        long oldestSinceMillis) {
    /**
     * Whether the keys need no operator yet. Either consumers only hold them while they work on others, or they are retried within
     * the queue's expected wait. A paused key, or a message that keeps crashing consumers, is no matter of time. One failed trial
     * may also mean that a rolling deployment has stopped three workers that held the message in turn.
     */
    public boolean areHarmless(long expectedWaitMillis, long nowMillis) {
        return overdueKeys > 0
                ? areOverduePassed && overdueKeys == stuckKeys
                : pausedKeys == 0 && !crashesAgain && oldestAgeMillis(nowMillis) < expectedWaitMillis;
    }

    /** The age of the oldest stuck key; 0 if there is none. */
    public long oldestAgeMillis(long nowMillis) {
        return Math.max(0, nowMillis - oldestSinceMillis);
    }
}
