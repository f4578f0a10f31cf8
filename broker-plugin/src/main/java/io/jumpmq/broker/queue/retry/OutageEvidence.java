package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recognises an {@link Outage}: several keys fail, and none succeeds. A key that has kept failing while others
 * succeeded is no evidence of that, however many such keys there are. For a whole queue with tenants, several tenants
 * must fail.
 *
 * <p>The evidence from {@code basic.get} is kept apart, because tools also inspect and move messages that way.
 */
final class OutageEvidence {
    /** The number of different keys or tenants that must fail in a row. */
    static final int MIN_KEYS = 5;

    /** This many failures in a row are an outage at once. Fewer may be a burst of bad messages. */
    private static final int CERTAIN_FAILURES = 150;

    /** Fewer failures are an outage once nothing has succeeded for this time. */
    private static final long CERTAIN_MILLIS = 5_000;

    /** After this many successes of other keys, a key's failures are known to be its own. */
    private static final int SUCCESSES_OF_OTHERS = 5;

    /** The number of successes at a message's first failure and at its latest; -1 before it has failed. */
    static final class Marks {
        private long successesAtFirstFailure = -1;
        private long successesAtLastFailure = -1;

        /** See {@link #awaitsEvidence}. */
        private long evidenceDueMillis = Long.MIN_VALUE;
    }

    /** The failures since the last success: the first few keys or tenants, the number of attempts, and the time of the first. */
    static final class Streak {
        private final Set<Long> keys = new HashSet<>(0);
        private int failures;
        private long firstFailureMillis;
        private volatile long sinceMillis = QueueEntry.NEVER;

        boolean isOutage() {
            return sinceMillis != QueueEntry.NEVER;
        }

        /** The time of the outage's first failure; {@link QueueEntry#NEVER} if there is none. Any thread may call it. */
        long sinceMillis() {
            return sinceMillis;
        }

        /** How many more failures it would have taken to be certain of the outage at once. */
        int missingFailures() {
            return CERTAIN_FAILURES - failures;
        }

        boolean isEmpty() {
            return failures == 0;
        }

        /** Leaves out a tenant whose failures have another explanation. */
        void exclude(long id) {
            if (!isOutage() && keys.remove(id) && keys.isEmpty()) {
                end();
            }
        }

        void end() {
            if (failures > 0) {
                keys.clear();
                failures = 0;
                sinceMillis = QueueEntry.NEVER;
            }
        }
    }

    final Streak ofConsumers = new Streak();
    final Streak ofGets = new Streak();

    private long successes;

    /** The number of successes before the latest outage; -1 if there has been none. */
    private long successesAtOutage = -1;

    /**
     * The number of successes when a key last recovered from an outage. Keys that have not been tried since then may be
     * healthy too, so earlier successes prove nothing about them.
     */
    private long successesAtRecovery;

    /**
     * Adds a failed attempt to a streak, which may then be an outage.
     *
     * @param id identifies the key or the tenant
     * @param isUrgent whether there is no time to gather more evidence, for example because the message would otherwise
     *     be dead-lettered
     */
    void failed(Streak streak, long id, Marks key, boolean isUrgent, long nowMillis) {
        key.successesAtLastFailure = successes;
        if (key.successesAtFirstFailure < successesAtRecovery) {
            key.successesAtFirstFailure = successes;
        }
        if (streak.keys.size() < MIN_KEYS && successes - key.successesAtFirstFailure < SUCCESSES_OF_OTHERS) {
            streak.firstFailureMillis = streak.keys.isEmpty() ? nowMillis : streak.firstFailureMillis;
            streak.keys.add(id);
        }
        if (!streak.keys.isEmpty() && !streak.isOutage()) {
            streak.failures++;
            boolean isCertain =
                    streak.failures >= CERTAIN_FAILURES || nowMillis - streak.firstFailureMillis >= CERTAIN_MILLIS;
            if (streak.keys.size() == MIN_KEYS && (isCertain || isUrgent)) {
                streak.sinceMillis = streak.firstFailureMillis;
                successesAtOutage = successes;
            }
        }
    }

    /**
     * Counts a consumer's acknowledgement, which ends any outage.
     *
     * @param key null unless the message has failed before
     */
    void succeeded(@Nullable Marks key) {
        successes++;
        if (key != null && key.successesAtFirstFailure >= 0 && key.successesAtFirstFailure <= successesAtOutage) {
            successesAtRecovery = successes;
        }
        ofConsumers.end();
        ofGets.end();
    }

    /**
     * Counts the acknowledgement of a get or a shovel. It may be part of a move, so it says nothing about the failures
     * of consumers, and many in a row count as one success.
     */
    void fetched(@Nullable Marks key) {
        if (ofGets.failures > 0 && ofConsumers.failures == 0) {
            succeeded(key);
        }
        ofGets.end();
    }

    /** Whether nothing has succeeded since a key's first failure, although no outage is recognised yet. */
    boolean isUndecided(Marks key) {
        return !ofConsumers.isOutage() && key.successesAtFirstFailure == successes;
    }

    /**
     * Whether a message has failed under an earlier leader, and this leader cannot tell yet whether that was an outage.
     * Its retries may be quicker than the other keys' first failures, for example while those are read from disk. Call it
     * for each failure, before {@link #failed}.
     */
    boolean awaitsEvidence(Marks key, boolean hasFailedBefore, long nowMillis) {
        if (key.successesAtLastFailure < 0 && hasFailedBefore) {
            key.evidenceDueMillis = nowMillis + CERTAIN_MILLIS;
        }
        return nowMillis < key.evidenceDueMillis && key.successesAtFirstFailure == successes;
    }

    /**
     * Whether a key's retry may have come early and into an outage, because the end of one, or a new leader, has made it
     * due. Otherwise a flapping service or a few changes of leader would use up its attempts in seconds.
     *
     * @param hasFailedBefore whether to take a key without a known failure for one that failed under an earlier leader
     */
    boolean isEarly(Marks key, boolean hasFailedBefore) {
        return key.successesAtLastFailure < 0
                ? hasFailedBefore
                : key.successesAtLastFailure <= successesAtOutage && successesAtOutage < successes;
    }
}
