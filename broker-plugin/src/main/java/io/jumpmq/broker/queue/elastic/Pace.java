package io.jumpmq.broker.queue.elastic;

/**
 * How fast a member works, judged by its acknowledgements. A message counts as the time since the previous
 * acknowledgement or since its delivery, whichever is shorter, so time in the consumer's prefetch does not count. For a
 * thread pool with idle threads, this understates the capacity.
 *
 * <p><i>Work</i> is measured in messages of average {@linkplain BucketDemand#cost cost}.
 */
final class Pace {
    /** With less recent work than this, the pace is unknown. */
    private static final double MIN_WORK = 0.5;

    /**
     * A member is taken to process several messages at once if it acknowledges more than this share of them out of
     * order.
     */
    private static final double CONCURRENT = 0.05;

    private long acknowledgedMillis = Long.MIN_VALUE;

    /** The latest time of delivery among the acknowledged messages. */
    private long reachedMillis = Long.MIN_VALUE;

    /** The time that the latest batch of acknowledgements took. */
    private long batchMillis;

    // The current round.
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
        if (isKnown() && batchSumMillis > 0) {
            demand.took(batchMillis * work / batchSumMillis);
        }
        acknowledgedMillis = nowMillis;
        roundPassedWork += hasPassed(deliveredMillis) ? cost : 0;
        reachedMillis = Math.max(reachedMillis, deliveredMillis);
        roundWork += cost;
        roundBusyMillis += took;
        roundLatencyMillis += deliveredMillis < stalledMillis ? 0 : cost * (nowMillis - deliveredMillis);
        roundBatchSumMillis += batchMillis;
    }

    /** Counts a delivery that needs no acknowledgement. */
    void sent(double cost) {
        roundWork += cost;
    }

    /** Whether the member has acknowledged a later delivery. If so, this one is not waiting in its prefetch. */
    boolean hasPassed(long deliveredMillis) {
        return deliveredMillis < reachedMillis;
    }

    /**
     * @param decay the weight that the earlier rounds keep
     * @param wasSaturated whether a message waited for the member throughout the round
     * @param isAwaited whether the member owes an acknowledgement, or takes no messages
     */
    void endRound(long millis, double decay, boolean wasSaturated, boolean isAwaited) {
        silentMillis = roundWork == 0 && wasAwaited && isAwaited ? silentMillis + millis : 0;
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
     * Records that the member is stalled. The deliveries that it holds now will not count towards its latency, so that
     * it can get its buckets back later.
     */
    void stalled(long nowMillis) {
        stalledMillis = nowMillis;
    }

    boolean isKnown() {
        return work >= MIN_WORK;
    }

    boolean isConcurrent() {
        return isKnown() && passedWork > CONCURRENT * work;
    }

    /** Work per second. The pace must be known. */
    double capacity() {
        return 1_000 * work / Math.max(1, busyMillis);
    }

    /** The mean time from delivery to acknowledgement. The pace must be known. */
    double latencyMillis() {
        return latencyMillis / work;
    }

    /** How long the queue has waited for the member without an acknowledgement. */
    long silentMillis() {
        return silentMillis;
    }
}
