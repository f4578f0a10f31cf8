package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;

/** What {@link Suspects} knows of a message that was unsettled at one departure or more. */
final class Suspect {
    static final int MIN_DEPARTURES = 2;

    /** The time limits after two, three, four and more departures. */
    private static final long[] LIMIT_MILLIS = {5_000, 20_000, 80_000, 300_000};

    static final int MAX_DEPARTURES = MIN_DEPARTURES + LIMIT_MILLIS.length - 1;

    // How often a message's trial is repeated; see repeatsTrial.
    private static final int REPEATS = 1;
    private static final int REPEATS_AT_LIMIT = 2;
    private static final int REPEATS_AFTER_EQUAL_SHARES = 16;

    /** What its trial has made of its current delivery. */
    enum Tried {
        NO,
        ALONE,
        /** It was delivered alone, but the consumer has kept it beyond the time limit, and may get others again. */
        TIMED_OUT,
        /** The consumer did not settle its other deliveries, as one that acknowledges in batches does not. */
        AMONG_OTHERS
    }

    int departures;
    Tried tried = Tried.NO;

    /** Whether its latest departure was the failure of a batch. */
    boolean hasFailedInBatch;

    /** Whether it gets a trial even after the search has ended. */
    boolean isAlwaysTried;

    /** How many messages the consumer of its latest trial had finished before; and the same for the trial before. */
    private int share;

    private int earlierShare;

    private byte repeats;

    /** How many of its trials it has shared with another queue's message, up to the number of limits. */
    private byte sharedTrials;

    /** The earliest time of its next trial; {@link QueueEntry#NEVER} if a wait begins when it is next offered. */
    private long notBeforeMillis = Long.MIN_VALUE;

    /** The time limit of a trial after this many departures. */
    static long limitMillis(int departures) {
        return LIMIT_MILLIS[departures - MIN_DEPARTURES];
    }

    boolean isSuspected() {
        return departures >= MIN_DEPARTURES;
    }

    /** Notes that it is delivered alone, to a consumer that has finished this many messages. */
    void beginTrial(int finished) {
        departures = Math.max(departures, MIN_DEPARTURES);
        tried = Tried.ALONE;
        earlierShare = share;
        share = finished;
    }

    /**
     * Whether a departure shows that it was the cause, as well as a trial can. A consumer that has finished later messages
     * meanwhile may only have held it, and then have stopped for a deployment.
     */
    boolean failsAtDeparture(Requeue requeue) {
        boolean wasOnlyJob = requeue.count() == 1 && !requeue.isPassed();
        return tried == Tried.ALONE || (tried == Tried.TIMED_OUT && wasOnlyJob) || hasHadLastTrial();
    }

    /** Whether the queue has waited as long as it ever does to see the message settled alone. */
    boolean hasHadLastTrial() {
        return tried != Tried.NO && departures == MAX_DEPARTURES;
    }

    /** Whether the consumer of its trial had finished other messages, and so may stop after a number of jobs. */
    boolean followedOtherJobs() {
        return tried == Tried.ALONE && share != 0;
    }

    /**
     * Uses up a repeat of a trial whose worker had other work, and returns false if none is left. If two workers have
     * stopped after the same number of jobs, that is the likely cause.
     */
    boolean repeatsTrial(boolean isLastAttempt) {
        int allowed = isLastAttempt ? REPEATS_AT_LIMIT : REPEATS;
        if (repeats >= (share != 0 && share == earlierShare ? REPEATS_AFTER_EQUAL_SHARES : allowed)) {
            return false;
        }
        repeats++;
        return true;
    }

    /** Notes a trial that it has shared with another queue's message. Each then waits for a random time. */
    void sharedTrial() {
        sharedTrials = (byte) Math.min(LIMIT_MILLIS.length, sharedTrials + 1);
        notBeforeMillis = QueueEntry.NEVER;
    }

    /** The end of that wait. It begins at the first call, because it would otherwise pass during the worker's restart. */
    long earliestTrialMillis(Chance chance, long position, long nowMillis) {
        if (notBeforeMillis == QueueEntry.NEVER) {
            double part = chance.of(position + nowMillis, sharedTrials);
            notBeforeMillis = nowMillis + (long) (part * LIMIT_MILLIS[sharedTrials - 1]);
        }
        return notBeforeMillis;
    }

    void endWait() {
        notBeforeMillis = Long.MIN_VALUE;
    }
}
