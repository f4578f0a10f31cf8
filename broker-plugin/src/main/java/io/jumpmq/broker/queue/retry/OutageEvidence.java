package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an {@link Outage} could explain a failure: several keys fail, and none succeeds. A key that has kept failing
 * while others succeeded is no evidence of that, however many such keys there are.
 *
 * <p>The evidence from {@code basic.get} is kept apart, because tools also inspect and move messages that way.
 */
final class OutageEvidence {
    /** The number of different keys that must fail in a row, and of successes that show a key's failures to be its own. */
    static final int MIN_KEYS = Incidents.OUTAGE_KEYS;

    /** Such failures are an outage once they have lasted this long, or number {@link FailureBudget#SIZE}. */
    private static final long CERTAIN_MILLIS = 5_000;

    /** What it knows of a failing message. */
    static final class Marks {
        // The number of successes at its first failure and at its latest; -1 before it has failed.
        long successesAtFirstFailure = -1;
        long successesAtLastFailure = -1;

        /** When the attempt began that was its first failure. */
        long firstDeliveredMillis;
    }

    /** The failures since the last success: the first few keys, the number of attempts, and the time of the first. */
    static final class Streak {
        private final Set<Long> keys = new HashSet<>(0);
        private int failures;
        private long firstFailureMillis;
        private long firstDeliveredMillis;
        private volatile long sinceMillis = QueueEntry.NEVER;
        private volatile long outages;

        /** Whether so many keys fail that no failure counts. That may still be a burst of bad messages. */
        boolean hasEnoughKeys() {
            return keys.size() == MIN_KEYS;
        }

        boolean isOutage() {
            return sinceMillis != QueueEntry.NEVER;
        }

        /** The time of the outage's first failure; {@link QueueEntry#NEVER} if there is none. Any thread may call it. */
        long sinceMillis() {
            return sinceMillis;
        }

        /** Whether its first failed attempt was delivered after this time. */
        boolean beganAfter(long deliveredMillis) {
            return firstDeliveredMillis > deliveredMillis;
        }

        /** How many outages it has been. Any thread may call it. */
        long outages() {
            return outages;
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // Only the queue's loop writes.
        private void beginOutage() {
            sinceMillis = firstFailureMillis;
            outages++;
        }

        void end() {
            if (failures > 0) {
                keys.clear();
                failures = 0;
                sinceMillis = QueueEntry.NEVER;
            }
        }
    }

    private final Streak ofConsumers = new Streak();
    private final Streak ofGets = new Streak();

    private long successes;

    /** When the latest successful attempts began, in a ring. */
    private final long[] succeededFromMillis = new long[MIN_KEYS];

    /** The number of successes before the latest outage; -1 if there has been none. */
    private long successesAtOutage = -1;

    /**
     * The number of successes when a key last recovered from an outage. Keys that have not been tried since then may be
     * healthy too, so earlier successes prove nothing about them.
     */
    private long successesAtRecovery;

    /** The number of successes when a key's later message last succeeded while all first messages failed. */
    private long successesAtDisproof;

    Streak ofConsumers() {
        return ofConsumers;
    }

    Streak ofGets() {
        return ofGets;
    }

    /** Adds a failed attempt to a streak, which may then be an outage. */
    void failed(Streak streak, long keyId, Marks key, long deliveredMillis, long nowMillis) {
        key.successesAtLastFailure = successes;
        if (key.successesAtFirstFailure < successesAtRecovery) {
            key.successesAtFirstFailure = successes;
            key.firstDeliveredMillis = deliveredMillis;
        }
        if (streak.isOutage() || isDisproved(key) || isKnownToBeBad(key)) {
            return;
        } else if (!streak.hasEnoughKeys()) {
            if (streak.keys.isEmpty()) {
                streak.firstFailureMillis = nowMillis;
                streak.firstDeliveredMillis = deliveredMillis;
            }
            streak.keys.add(keyId);
        }
        streak.failures = Math.min(FailureBudget.SIZE, streak.failures + 1);
        if (streak.hasEnoughKeys()
                && (streak.failures == FailureBudget.SIZE || nowMillis - streak.firstFailureMillis >= CERTAIN_MILLIS)) {
            streak.beginOutage();
            successesAtOutage = successes;
        }
    }

    /** Failures are often quick, so calls that began before the service went down still succeed for a while. They prove nothing. */
    private boolean isKnownToBeBad(Marks key) {
        return successes - key.successesAtFirstFailure >= MIN_KEYS
                && Arrays.stream(succeededFromMillis).allMatch(millis -> millis >= key.firstDeliveredMillis);
    }

    /** Notes that the latest success directly followed a failure, so that the service was working when the keys failed. */
    void disprove() {
        successesAtDisproof = successes;
    }

    /** Whether a key has failed both before and after such a success, and none has recovered since. Call it after {@link #failed}. */
    boolean isDisproved(Marks key) {
        return key.successesAtFirstFailure < successesAtDisproof;
    }

    /**
     * Counts a consumer's acknowledgement, which ends any outage.
     *
     * @param key null unless the message has failed before
     */
    void succeeded(@Nullable Marks key, long deliveredMillis) {
        succeededFromMillis[(int) (successes++ % MIN_KEYS)] = deliveredMillis;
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
    void fetched(@Nullable Marks key, long deliveredMillis) {
        if (ofGets.failures > 0 && ofConsumers.failures == 0) {
            succeeded(key, deliveredMillis);
        }
        ofGets.end();
    }

    /** Whether nothing has succeeded since a key's latest failure, and too few keys have failed to tell why. */
    boolean isUndecided(Marks key) {
        return !ofConsumers.hasEnoughKeys() && key.successesAtLastFailure == successes;
    }

    /** Whether nothing has succeeded since a message's previous failure, or none is known. Call it before {@link #failed}. */
    boolean lacksSuccessSince(Marks key) {
        return key.successesAtLastFailure < 0 || key.successesAtLastFailure == successes;
    }

    /**
     * Whether a key's retry may have come early and into an outage, because the end of one has made it due. Otherwise a
     * flapping service would use up its attempts in seconds. Call it before {@link #failed}.
     */
    boolean isEarly(Marks key) {
        return key.successesAtLastFailure >= 0
                && key.successesAtLastFailure <= successesAtOutage
                && successesAtOutage < successes;
    }
}
