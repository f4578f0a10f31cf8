package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.BucketDemand;

/**
 * How one consumer of an elastic queue works, as its acknowledgements show: how fast, on how many messages at once, in which
 * batches, and whether it is silent. The delivery window, the tenants' costs, the balancer and the warnings all ask here.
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

    /**
     * This many observations show how a consumer works. So evidence of batches and of concurrency fades after about this many
     * batches, or full prefetch buffers.
     */
    static final int OBSERVATIONS = 16;

    /** Two times that differ by no more than this may be the same, because of the clock's resolution. */
    public static final long CLOCK_MILLIS = 2;

    /** Acknowledgements form one batch if each comes with the one before, and they span at most this share of their latency. */
    private static final double BATCH_SHARE = 0.25;

    /** A consumer is silent if it has acknowledged nothing for this time plus twice its last latency. */
    static final long SILENT_MILLIS = 1_000;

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

    private long acknowledgedMillis = Long.MIN_VALUE;
    private long failedMillis = Long.MIN_VALUE;

    /** The processing time of the latest message. Messages that are acknowledged in one millisecond count as equal. */
    private long processingMillis;

    /** The highest number among the acknowledged deliveries. */
    private int reached;

    // The latest batch: the time of its first acknowledgement, and their number.
    private long batchMillis;
    private int batch;

    /** One bit for each recent batch, the latest in the lowest bit. It is set if the batch had only one message. */
    private int singleBatches;

    // The most deliveries that it has lately been seen to process at once, and to acknowledge as one batch.
    private double overlap;
    private double largestBatch;

    private long silentFromMillis = Long.MIN_VALUE;
    private boolean wasAwaited;
    private long awaitedMillis;
    private long stalledMillis = Long.MIN_VALUE;

    /** Notes a delivery to a consumer that had none, which cannot have been silent until now. */
    void wokeUp(long nowMillis) {
        silentFromMillis = Math.max(silentFromMillis, nowMillis + SILENT_MILLIS);
    }

    /**
     * Counts an acknowledgement of a delivery that still counts among the consumer's unsettled ones.
     *
     * @param number how many deliveries the consumer had received with this one
     */
    void acknowledged(QueueConsumer consumer, int number, BucketDemand demand, long latencyMillis, long nowMillis) {
        long deliveredMillis = nowMillis - latencyMillis;
        long took = nowMillis - Math.max(acknowledgedMillis, deliveredMillis);
        processingMillis = nowMillis == acknowledgedMillis ? processingMillis : took;
        extendBatch(latencyMillis, nowMillis);
        acknowledgedMillis = nowMillis;
        silentFromMillis = nowMillis + SILENT_MILLIS + 2 * latencyMillis;

        int later = Math.max(0, consumer.delivered() - number);
        double kept = 1 - 1 / (OBSERVATIONS * Math.max(2 * concurrency(), consumer.unacknowledged()));
        overlap = Math.max(overlap * kept, consumer.unacknowledged() - later);
        largestBatch = Math.max(largestBatch * kept, batch);

        double cost = demand.cost();
        if (isKnown() && earlier.processingMillis > 0) {
            demand.took(processingMillis * earlier.work / earlier.processingMillis);
        }
        if (hasPassed(number)) {
            round.passedWork += cost;
        } else {
            reached = consumer.delivered() - later;
        }
        round.work += cost;
        round.busyMillis += took;
        round.processingMillis += processingMillis;
        round.latencyMillis += deliveredMillis < stalledMillis ? 0 : cost * latencyMillis;
    }

    /** Adds an acknowledgement to the batch, or starts a new one. Many clients acknowledge a batch message by message. */
    private void extendBatch(long latencyMillis, long nowMillis) {
        if (acknowledgedMillis < nowMillis - CLOCK_MILLIS || nowMillis - batchMillis > BATCH_SHARE * latencyMillis) {
            batchMillis = nowMillis;
            batch = 0;
        }
        singleBatches = ++batch == 1 ? (singleBatches << 1) | 1 : singleBatches & ~1;
    }

    /** Notes a failed attempt, and returns the time that it has cost the consumer. It counts as no work. */
    long failed(long latencyMillis, long nowMillis) {
        long took = nowMillis - Math.max(Math.max(acknowledgedMillis, failedMillis), nowMillis - latencyMillis);
        failedMillis = nowMillis;
        return isConcurrent() ? latencyMillis : took;
    }

    /** The same time for the message that it has just acknowledged. */
    long costMillis(long latencyMillis) {
        long startMillis = Math.max(acknowledgedMillis - processingMillis, failedMillis);
        return isConcurrent() ? latencyMillis : acknowledgedMillis - startMillis;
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

    // Its batches and its concurrency.

    /** Whether it has acknowledged a later delivery than the one with this number, which so has left its prefetch buffer. */
    boolean hasPassed(int number) {
        return number - reached < 0;
    }

    /** The number of its unsettled deliveries that it has not {@linkplain #hasPassed passed}, at most. */
    int buffered(QueueConsumer consumer) {
        return Math.min(consumer.unacknowledged(), consumer.delivered() - reached);
    }

    public boolean isConcurrent() {
        return isKnown() && earlier.passedWork > CONCURRENT * earlier.work;
    }

    /** How many messages it has lately been seen to process together, or to acknowledge as one batch. */
    double concurrency() {
        return Math.max(overlap, largestBatch);
    }

    /** The same without batches. */
    double overlap() {
        return overlap;
    }

    /** Whether the latest acknowledgement belongs to the same batch as the one before. */
    boolean isInBatch() {
        return batch > 1;
    }

    public boolean acknowledgesEachMessage() {
        return Integer.numberOfTrailingZeros(singleBatches) < OBSERVATIONS;
    }

    // Its silence.

    public boolean hasAcknowledged() {
        return acknowledgedMillis != Long.MIN_VALUE;
    }

    public boolean hasAcknowledgedSince(long millis) {
        return acknowledgedMillis >= millis;
    }

    /** Whether its next acknowledgement is overdue, provided that it has unsettled deliveries. */
    boolean isSilent(long nowMillis) {
        return nowMillis >= silentFromMillis;
    }

    /** The length of the rounds without an acknowledgement in which that silence has held up the queue. */
    public long awaitedMillis() {
        return awaitedMillis;
    }
}
