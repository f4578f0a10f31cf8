package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Estimates how fast a member of an elastic queue works, from its acknowledgements. A message's processing time is
 * taken to be the time since the previous acknowledgement or since its delivery, whichever is shorter. So time in the
 * consumer's prefetch buffer does not count. For a consumer with idle threads, this understates the capacity.
 *
 * <p><i>Work</i> is measured in messages of average {@linkplain BucketDemand#cost processing time}. A <i>round</i> is
 * one measuring period of the {@link LagMeter}.
 */
final class Pace {
    /** With less recent work than this, the pace is unknown. */
    private static final double MIN_WORK = 0.5;

    /**
     * A member is taken to process several messages at once if it acknowledges more than this share of them out of
     * order.
     */
    private static final double CONCURRENT = 0.05;

    /** A member acknowledges each message by itself if one of this many latest batches had only one message. */
    private static final int RECENT_BATCHES = 20;

    private long acknowledgedMillis = Long.MIN_VALUE;
    private long failedMillis = Long.MIN_VALUE;

    /** When the most recently delivered of the acknowledged messages was delivered. */
    private long reachedMillis = Long.MIN_VALUE;

    /**
     * The processing time of the latest batch, which is the group of messages that were acknowledged in the same
     * millisecond.
     */
    private long batchMillis;

    /** One bit for each recent batch, the latest in the lowest bit. It is set if the batch had only one message. */
    private int singleBatches;

    // The sums for the current round.
    private double roundWork;
    private double roundPassedWork;
    private long roundBusyMillis;
    private long roundBatchSumMillis;
    private double roundLatencyMillis;

    // The earlier rounds, as sums that decay.
    private double work;
    private double passedWork;
    private double busyMillis;
    private double batchSumMillis;
    private double latencyMillis;

    private boolean wasAwaited;
    private long silentMillis;
    private long stalledMillis = Long.MIN_VALUE;

    /** Counts an acknowledgement. Messages that are acknowledged together count as equally costly. */
    void acknowledged(BucketDemand demand, long deliveredMillis, long nowMillis) {
        double cost = demand.cost();
        long took = nowMillis - Math.max(acknowledgedMillis, deliveredMillis);
        batchMillis = nowMillis == acknowledgedMillis ? batchMillis : took;
        singleBatches = nowMillis == acknowledgedMillis ? singleBatches & ~1 : (singleBatches << 1) | 1;
        if (isKnown() && batchSumMillis > 0) {
            demand.took(batchMillis * work / batchSumMillis);
        }
        acknowledgedMillis = nowMillis;
        roundPassedWork += deliveredMillis < reachedMillis ? cost : 0;
        reachedMillis = Math.max(reachedMillis, deliveredMillis);
        roundWork += cost;
        roundBusyMillis += took;
        roundLatencyMillis += deliveredMillis < stalledMillis ? 0 : cost * (nowMillis - deliveredMillis);
        roundBatchSumMillis += batchMillis;
    }

    /** Notes a failed attempt, and returns its processing time. It counts as no work. */
    long failed(long deliveredMillis, long nowMillis) {
        long took = nowMillis - Math.max(Math.max(acknowledgedMillis, failedMillis), deliveredMillis);
        failedMillis = nowMillis;
        return took;
    }

    /** Counts a delivery that needs no acknowledgement. */
    void sent(double cost) {
        roundWork += cost;
    }

    /**
     * Whether the member has acknowledged a message that was delivered after this unsettled one. If so, this one has
     * already left the prefetch buffer, and is being processed.
     */
    boolean hasPassed(QueueEntry entry, long nowMillis) {
        return nowMillis - entry.unsettledMillis(nowMillis) < reachedMillis;
    }

    /**
     * Ends a round, and adds it to the averages.
     *
     * @param decay the weight that the earlier rounds keep
     * @param wasSaturated whether a message waited for the member throughout the round
     * @param isAwaited whether the member has unacknowledged deliveries, or does not take its ready messages
     * @param isPaused whether the queue is paused, so that the member cannot show that it still works
     */
    void endRound(long millis, double decay, boolean wasSaturated, boolean isAwaited, boolean isPaused) {
        silentMillis = roundWork == 0 && wasAwaited && isAwaited ? silentMillis + (isPaused ? 0 : millis) : 0;
        wasAwaited = isAwaited;
        work = decay * work + roundWork;
        busyMillis = decay * busyMillis + (wasSaturated ? millis : Math.min(millis, roundBusyMillis));
        latencyMillis = decay * latencyMillis + roundLatencyMillis;
        batchSumMillis = decay * batchSumMillis + roundBatchSumMillis;
        passedWork = decay * passedWork + roundPassedWork;
        roundWork = 0;
        roundPassedWork = 0;
        roundBatchSumMillis = 0;
        roundBusyMillis = 0;
        roundLatencyMillis = 0;
    }

    /**
     * Records that the member has long acknowledged nothing. The deliveries that it holds now will not count towards
     * its latency. Otherwise it would still seem slow after it has recovered, and would not get its buckets back.
     */
    void stalled(long nowMillis) {
        stalledMillis = nowMillis;
    }

    boolean isKnown() {
        return work >= MIN_WORK;
    }

    boolean hasAcknowledged() {
        return acknowledgedMillis != Long.MIN_VALUE;
    }

    boolean hasAcknowledgedSince(long millis) {
        return acknowledgedMillis >= millis;
    }

    boolean acknowledgesEachMessage() {
        return Integer.numberOfTrailingZeros(singleBatches) < RECENT_BATCHES;
    }

    /** The processing time of the message that it acknowledged last. */
    long lastMillis() {
        return batchMillis;
    }

    /** The same, without the time of failed attempts before that message. */
    long lastMillisSinceFailure() {
        return acknowledgedMillis - Math.max(acknowledgedMillis - batchMillis, failedMillis);
    }

    boolean isConcurrent() {
        return isKnown() && passedWork > CONCURRENT * work;
    }

    /** The work that the member can do per second. It is valid only if {@link #isKnown}. */
    double capacity() {
        return 1_000 * work / Math.max(1, busyMillis);
    }

    /** The mean time from delivery to acknowledgement. It is valid only if {@link #isKnown}. */
    double latencyMillis() {
        return latencyMillis / work;
    }

    /** How long the queue has waited for the member without an acknowledgement. */
    long silentMillis() {
        return silentMillis;
    }
}
