package io.jumpmq.broker.queue.elastic;

/** The work that one bucket causes: the rate of its messages, and the cost of each. */
final class BucketDemand {
    /** The estimate of the cost starts as if this many messages had the average cost. */
    private static final float PRIOR_MESSAGES = 2;

    /** The cap on one message's relative cost. A longer time is more likely a pause of the consumer. */
    private static final float MAX_COST = 50;

    /** The sums of the costs are halved after this many messages. */
    private static final float FADE_MESSAGES = 1_024;

    private float rate;
    private float costs;
    private float timed;
    private int completed;

    /** The number of its ready and unsettled messages when the last round of the {@link LagMeter} ended. */
    private int pending;

    /**
     * Whether its messages wait for a reason that moving the bucket to another member would not fix. Each round sets it
     * anew.
     */
    boolean isStuck;

    /** Counts a message that a consumer has finished. */
    void completed() {
        completed++;
    }

    /** Records a message's cost, as a multiple of its member's average. */
    void took(double cost) {
        costs += Math.min(MAX_COST, (float) cost);
        if (++timed >= FADE_MESSAGES) {
            costs /= 2;
            timed /= 2;
        }
    }

    /**
     * Ends a round and updates the arrival rate. Arrivals are inferred from the completed and the remaining messages,
     * so the messages of parked keys are not counted.
     *
     * @param weight the weight of this round in the average rate
     * @return whether the bucket had work in this round
     */
    boolean endRound(int nowPending, long millis, double weight) {
        boolean hadWork = completed > 0 || nowPending > 0;
        double arrivals = Math.max(0, completed + nowPending - pending);
        rate += (float) (weight * (1_000 * arrivals / millis - rate));
        pending = nowPending;
        completed = 0;
        return hadWork;
    }

    /** The time that one of its messages takes, relative to the average message. */
    double cost() {
        return (costs + PRIOR_MESSAGES) / (timed + PRIOR_MESSAGES);
    }

    /** The work that arrives per second. */
    double load() {
        return isStuck ? 0 : cost() * rate;
    }

    /** The work that waits. */
    double backlog() {
        return isStuck ? 0 : cost() * pending;
    }
}
