package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.Turns;

/**
 * The work that one bucket causes: the rate of its messages, and their <i>cost</i>, which is their processing time
 * relative to the average message.
 */
public final class BucketDemand {
    /** The estimate of the cost starts as if this many messages had the average cost. */
    private static final float PRIOR_MESSAGES = 2;

    /** The cap on one message's relative cost. A longer time is more likely a pause of the consumer. */
    private static final float MAX_COST = 50;

    private float rate;
    private float costs;
    private float timed;
    private int completed;

    /** The number of the bucket's ready and unsettled messages at the last {@code LagMeter} measurement. */
    private int pending;

    /**
     * Whether the bucket's messages wait for a reason that moving it to another member would not fix, such as a message
     * that keeps failing, or the gate. Each {@code LagMeter} measurement sets it anew.
     */
    private boolean isStuck;

    private long pinnedUntilMillis = Long.MIN_VALUE;

    public boolean isStuck() {
        return isStuck;
    }

    public void setStuck(boolean on) {
        isStuck = on;
    }

    /** Keeps the bucket with its next owner until this time, so that a hot key or a bad message does not go from member to member. */
    public void pin(long untilMillis) {
        pinnedUntilMillis = untilMillis;
    }

    public boolean isPinned(long nowMillis) {
        return pinnedUntilMillis > nowMillis;
    }

    /** Counts a message that a consumer has finished. */
    public void completed() {
        completed++;
    }

    /**
     * Records the cost of one message: its processing time, as a multiple of the average for the member that processed
     * it.
     */
    public void took(double cost) {
        costs += Math.min(MAX_COST, (float) cost);
        if (++timed >= Turns.AVERAGED_MESSAGES) {
            costs /= 2;
            timed /= 2;
        }
    }

    /**
     * Ends a {@code LagMeter} measuring period, and updates the arrival rate. Arrivals are inferred from the completed
     * and the remaining messages, so the messages of parked keys are not counted.
     *
     * @param weight the weight of this period in the average rate
     * @return whether the bucket had messages in this period
     */
    public boolean endRound(int nowPending, long millis, double weight) {
        boolean hadWork = completed > 0 || nowPending > 0;
        double arrivals = Math.max(0, completed + nowPending - pending);
        rate += (float) (weight * (1_000 * arrivals / millis - rate));
        pending = nowPending;
        completed = 0;
        return hadWork;
    }

    /** The time that one of its messages takes, relative to the average message. */
    public double cost() {
        return (costs + PRIOR_MESSAGES) / (timed + PRIOR_MESSAGES);
    }

    /** The messages that arrive per second, multiplied by their cost; 0 if the bucket is stuck. */
    public double load() {
        return isStuck ? 0 : cost() * rate;
    }

    /** The ready and unsettled messages, multiplied by their cost; 0 if the bucket is stuck. */
    public double backlog() {
        return isStuck ? 0 : cost() * pending;
    }
}
