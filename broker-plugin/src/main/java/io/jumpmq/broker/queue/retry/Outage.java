package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recognises that the service behind an elastic queue's consumers is down: several keys fail, and none succeeds. A key
 * that has kept failing while others succeeded is no evidence of that, however many such keys there are.
 */
final class Outage {
    /** The number of different keys that must fail in a row. */
    private static final int MIN_KEYS = 5;

    /** This many failures in a row are an outage at once. Fewer may be a burst of bad messages. */
    static final int CERTAIN_FAILURES = 150;

    /** Fewer failures are an outage once nothing has succeeded for this time. */
    private static final long CERTAIN_MILLIS = 5_000;

    /** After this many successes of other keys, a key's failures are known to be its own. */
    private static final int SUCCESSES_OF_OTHERS = 5;

    private long successes;

    /** The number of successes before the latest outage; -1 if there has been none. */
    private long successesAtOutage = -1;

    /**
     * The number of successes when a key last recovered from an outage. Keys that have not been tried since then may be
     * healthy too, so earlier successes prove nothing about them.
     */
    private long successesAtRecovery;

    // The failures since the last success: the first few keys, the number of attempts, and the time of the first.
    private final Set<Long> keys = new HashSet<>(0);
    private int failures;
    private long firstFailureMillis;

    /** When the most recently delivered of the failed messages was delivered. */
    private long failedDeliveryMillis = Long.MIN_VALUE;

    private volatile long sinceMillis = QueueEntry.NEVER;

    /**
     * Counts a failed attempt, which may begin an outage.
     *
     * @param isUrgent whether there is no time to gather more evidence, for example because the message would otherwise
     *     be dead-lettered
     */
    void failed(KeyState key, long deliveredMillis, boolean isUrgent, long nowMillis) {
        failedDeliveryMillis = Math.max(failedDeliveryMillis, deliveredMillis);
        key.successesAtLastFailure = successes;
        if (key.successesAtFirstFailure < successesAtRecovery) {
            key.successesAtFirstFailure = successes;
        }
        if (keys.size() < MIN_KEYS && successes - key.successesAtFirstFailure < SUCCESSES_OF_OTHERS) {
            firstFailureMillis = keys.isEmpty() ? nowMillis : firstFailureMillis;
            keys.add(key.id);
        }
        if (!keys.isEmpty() && !isOn()) {
            failures++;
            boolean isCertain = failures >= CERTAIN_FAILURES || nowMillis - firstFailureMillis >= CERTAIN_MILLIS;
            if (keys.size() == MIN_KEYS && (isCertain || isUrgent)) {
                sinceMillis = firstFailureMillis;
                successesAtOutage = successes;
            }
        }
    }

    /**
     * Counts an acknowledgement, which ends any outage.
     *
     * @param key null unless the message has failed before
     */
    void succeeded(@Nullable KeyState key) {
        successes++;
        if (key != null && key.successesAtFirstFailure >= 0 && key.successesAtFirstFailure <= successesAtOutage) {
            successesAtRecovery = successes;
        }
        if (failures > 0) {
            end();
        }
    }

    /**
     * Whether a success is no sign that the outage is over, because a later delivery has failed. Failures are often
     * quick, so calls that began before the service went down still succeed for a while.
     */
    boolean isOutdated(long deliveredMillis) {
        return isOn() && deliveredMillis < failedDeliveryMillis;
    }

    /** Whether an outage that is not yet recognised could explain a key's failures, because nothing has succeeded since. */
    boolean mayExplain(KeyState key) {
        return !isOn() && key.successesAtFirstFailure == successes;
    }

    /** Whether a success has ended an outage since a key's latest failure, and so has made its retry due early. */
    boolean hasEndedSince(KeyState key) {
        return key.successesAtLastFailure >= 0
                && key.successesAtLastFailure <= successesAtOutage
                && successesAtOutage < successes;
    }

    void end() {
        keys.clear();
        failures = 0;
        sinceMillis = QueueEntry.NEVER;
    }

    boolean isOn() {
        return sinceMillis != QueueEntry.NEVER;
    }

    /** The number of failed attempts that it took to recognise the outage. */
    int failures() {
        return failures;
    }

    /** The time of the outage's first failure; {@link QueueEntry#NEVER} if there is none. Any thread may call it. */
    long sinceMillis() {
        return sinceMillis;
    }
}
