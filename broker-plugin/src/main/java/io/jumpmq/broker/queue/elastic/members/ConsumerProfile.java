package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.BucketDemand;
import io.jumpmq.broker.queue.window.AckPattern;

/**
 * How one consumer of an elastic queue works, as its acknowledgements show: how fast, and in which {@link AckPattern}.
 * The delivery window, the tenants' costs, the balancer and the warnings all ask here.
 *
 * <p>A message's processing time is taken to be the time since the previous acknowledgement or since its delivery, whichever
 * is shorter. So time in the consumer's prefetch buffer does not count. For a consumer with idle threads, this understates
 * the capacity. <i>Work</i> is measured in messages of average {@linkplain BucketDemand#cost processing time}. A <i>round</i>
 * is one measuring period of the {@code LagMeter}.
 */
public final class ConsumerProfile {
    /** With less recent work than this, the speed is unknown. */
    private static final double MIN_WORK = 0.5;

    /** A consumer is taken to process several messages at once if it acknowledges more than this share out of order. */
    private static final double CONCURRENT = 0.05;

    /** The sums of one round, or of the earlier rounds with decaying weights. */
    private static final class Sums {
        private double work;
        private double passedWork;
        private double busyMillis;
        private double processingMillis;
        private double latencyMillis;

        void add(Sums round, double decay) {
            work = decay * work + round.work;
            passedWork = decay * passedWork + round.passedWork;
            busyMillis = decay * busyMillis + round.busyMillis;
            processingMillis = decay * processingMillis + round.processingMillis;
            latencyMillis = decay * latencyMillis + round.latencyMillis;
        }
    }

    private final Sums earlier = new Sums();
    private Sums round = new Sums();

    private final AckPattern pattern = new AckPattern();
    private long failedMillis = Long.MIN_VALUE;

    /** The processing time of the latest message. Messages that are acknowledged in one millisecond count as equal. */
    private long processingMillis;

    private boolean wasAwaited;
    private long awaitedMillis;
    private long stalledMillis = Long.MIN_VALUE;

    public AckPattern pattern() {
        return pattern;
    }

    /**
     * Counts an acknowledgement of a delivery that still counts among the consumer's unsettled ones.
     *
     * @param number how many deliveries the consumer had received with this one
     */
    void acknowledged(QueueConsumer consumer, int number, BucketDemand demand, long latencyMillis, long nowMillis) {
        long deliveredMillis = nowMillis - latencyMillis;
        long took = nowMillis - Math.max(pattern.acknowledgedMillis(), deliveredMillis);
        processingMillis = nowMillis == pattern.acknowledgedMillis() ? processingMillis : took;
        boolean wasPassed = pattern.hasPassed(number);
        pattern.acknowledged(number, consumer.delivered(), consumer.unacknowledged(), latencyMillis, nowMillis);

        double cost = demand.cost();
        if (isKnown() && earlier.processingMillis > 0) {
            demand.took(processingMillis * earlier.work / earlier.processingMillis);
        }
        round.passedWork += wasPassed ? cost : 0;
        round.work += cost;
        round.busyMillis += took;
        round.processingMillis += processingMillis;
        round.latencyMillis += deliveredMillis < stalledMillis ? 0 : cost * latencyMillis;
    }

    /** Notes a failed attempt, and returns the time that it has cost the consumer. It counts as no work. */
    long failed(long latencyMillis, long nowMillis) {
        long took =
                nowMillis - Math.max(Math.max(pattern.acknowledgedMillis(), failedMillis), nowMillis - latencyMillis);
        failedMillis = nowMillis;
        return isConcurrent() ? latencyMillis : took;
    }

    /** The same time for the message that it has just acknowledged. */
    long costMillis(long latencyMillis) {
        long startMillis = Math.max(pattern.acknowledgedMillis() - processingMillis, failedMillis);
        return isConcurrent() ? latencyMillis : pattern.acknowledgedMillis() - startMillis;
    }

    /** Counts a delivery that needs no acknowledgement. */
    public void sent(double cost) {
        round.work += cost;
    }

    /**
     * Ends a round, and adds it to the averages.
     *
     * @param decay the weight that the earlier rounds keep
     * @param wasSaturated whether a message waited for the consumer throughout the round
     * @param isAwaited whether the consumer has unacknowledged deliveries, or does not take its ready messages
     * @param isPaused whether the queue is paused, so that the consumer cannot show that it still works
     */
    public void endRound(long millis, double decay, boolean wasSaturated, boolean isAwaited, boolean isPaused) {
        awaitedMillis = round.work == 0 && wasAwaited && isAwaited ? awaitedMillis + (isPaused ? 0 : millis) : 0;
        wasAwaited = isAwaited;
        round.busyMillis = wasSaturated ? millis : Math.min((double) millis, round.busyMillis);
        earlier.add(round, decay);
        round = new Sums();
    }

    /**
     * Records that the consumer has long acknowledged nothing. The deliveries that it holds now will not count towards
     * its latency. Otherwise it would still seem slow after it has recovered, and would not get its buckets back.
     */
    public void stalled(long nowMillis) {
        stalledMillis = nowMillis;
    }

    // Its speed.

    public boolean isKnown() {
        return earlier.work >= MIN_WORK;
    }

    /** The work that it can do per second. It is valid only if {@link #isKnown}. */
    public double capacity() {
        return 1_000 * earlier.work / Math.max(1, earlier.busyMillis);
    }

    /** The mean time from delivery to acknowledgement. It is valid only if {@link #isKnown}. */
    public double latencyMillis() {
        return earlier.latencyMillis / earlier.work;
    }

    /** The processing time of the message that it acknowledged last. */
    public long lastMillis() {
        return processingMillis;
    }

    public boolean isConcurrent() {
        return isKnown() && earlier.passedWork > CONCURRENT * earlier.work;
    }

    /** The length of the rounds without an acknowledgement in which that silence has held up the queue. */
    public long awaitedMillis() {
        return awaitedMillis;
    }
}
