package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * A key that makes no progress. In a plain queue it is one message, and the key is its routing key.
 *
 * @param key at most the key's first {@value #MAX_KEY_BYTES} bytes, which identify it while it is listed
 * @param position the position of the message that fails or is unacknowledged; -1 for a paused key without one
 * @param ageMillis for how long the key has been stuck. Unless it is paused, this restarts at 0 with a new leader
 * @param attempts how many deliveries of that message were requeued
 * @param lastOutcome how that message's last attempt ended; null if this leader has seen none end
 * @param exemption why that attempt did not count towards the delivery limit; null if it did, or if there was none
 * @param awaitsEndOfOutage whether its retry waits for the end of an outage, or for its turn as a probe
 * @param nextAttemptInMillis the time until the next retry, or until the end of a pause with a duration; -1 if none is scheduled
 * @param holder the member, or in a plain queue the consumer tag, that has the message now
 * @param mayBeBlameless whether that message may only wait in its holder's prefetch, or for the holder's service
 * @param waiting the number of the key's ready messages behind that one. Paged-out ones count only once the queue has
 *     read their keys
 * @param waitingAtMost {@code waiting}, plus the paged-out messages of the key's bucket whose keys the queue has not
 *     read
 */
@SuppressWarnings("ArrayRecordComponent") // The key is never changed, and records are not compared.
public record StuckKey(
        byte[] key,
        State state,
        long position,
        long ageMillis,
        int attempts,
        @Nullable Outcome lastOutcome,
        @Nullable Exemption exemption,
        boolean awaitsEndOfOutage,
        long nextAttemptInMillis,
        @Nullable String holder,
        boolean mayBeBlameless,
        int waiting,
        int waitingAtMost) {
    public static final int MAX_KEY_BYTES = 1024;

    /**
     * Whether its message waits for its trial as a suspect. Then {@link #nextAttemptInMillis} only says when the queue
     * checks whether its turn has come.
     */
    public boolean awaitsTrial() {
        return exemption == Exemption.SUSPECT && state != State.PAUSED && holder == null;
    }

    /** Whether its message is not known to fail, and its consumer may hang for another reason. */
    public boolean mayBeHealthy() {
        return mayBeBlameless
                && (state == State.UNACKNOWLEDGED || state == State.PAUSED || exemption == Exemption.SUSPECT);
    }

    /** Why a key is stuck. */
    public enum State {
        /** Its message waits for a delayed retry, or is being retried. */
        RETRYING,
        /** An operator or the delivery limit has paused it. */
        PAUSED,
        /** Its message was requeued more than once, without a delay. */
        REDELIVERED,
        /**
         * A consumer has not settled its message. In a plain queue, only the oldest unacknowledged message is listed.
         */
        UNACKNOWLEDGED
    }

    /** How an attempt ended. */
    public enum Outcome {
        /** By {@code basic.reject} with requeue, or {@code modified} with {@code delivery-failed}. */
        REJECTED,
        /** By {@code basic.nack} with requeue, or {@code basic.recover}. */
        NACKED,
        /** By {@code released}, or {@code modified} without {@code delivery-failed}. */
        RETURNED,
        TIMED_OUT,
        CONSUMER_WENT_AWAY
    }

    /** Why an attempt did not count towards the delivery limit. */
    public enum Exemption {
        /** The queue's settings do not count this outcome. */
        OUTCOME,
        /** It failed during an outage. */
        OUTAGE,
        /** The message is only suspected of making consumers go away, and has not failed a trial. */
        SUSPECT
    }
}
