package io.jumpmq.broker.queue.window;

/**
 * What the order and the times of a client's acknowledgements show: on how many messages it works at once, in which batches it
 * acknowledges them, and whether it is silent. A delivery's <i>number</i> is how many the client had received with it, and may wrap
 * around.
 */
public final class AckPattern {
    /** Two times that differ by no more than this may be the same, because of the clock's resolution. */
    public static final long CLOCK_MILLIS = 2;

    /** A client is silent if it has acknowledged nothing for this time plus twice its last latency. */
    public static final long SILENT_MILLIS = 1_000;

    /**
     * This many observations show how a client works. So evidence of batches and of concurrency fades after about this many
     * batches, or full prefetch buffers.
     */
    static final int OBSERVATIONS = 16;

    /** Acknowledgements form one batch if each comes with the one before, and they span at most this share of their latency. */
    private static final double BATCH_SHARE = 0.25;

    private long acknowledgedMillis = Long.MIN_VALUE;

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

    /** Notes a delivery to a client that had none, which cannot have been silent until the given time. */
    public void wokeUp(long millis) {
        silentFromMillis = Math.max(silentFromMillis, millis + SILENT_MILLIS);
    }

    /**
     * Counts the acknowledgement of the delivery with this number.
     *
     * @param delivered the number of the client's latest delivery
     * @param unsettled how many deliveries the client holds, with this one
     */
    public void acknowledged(int number, int delivered, int unsettled, long latencyMillis, long nowMillis) {
        extendBatch(latencyMillis, nowMillis);
        acknowledgedMillis = nowMillis;
        silentFromMillis = nowMillis + SILENT_MILLIS + 2 * latencyMillis;

        int later = Math.max(0, delivered - number);
        double kept = 1 - 1 / (OBSERVATIONS * Math.max(2 * concurrency(), unsettled));
        overlap = Math.max(overlap * kept, unsettled - later);
        largestBatch = Math.max(largestBatch * kept, batch);
        if (!hasPassed(number)) {
            reached = delivered - later;
        }
    }

    /** Adds an acknowledgement to the batch, or starts a new one. Many clients acknowledge a batch message by message. */
    private void extendBatch(long latencyMillis, long nowMillis) {
        if (acknowledgedMillis < nowMillis - CLOCK_MILLIS || nowMillis - batchMillis > BATCH_SHARE * latencyMillis) {
            batchMillis = nowMillis;
            batch = 0;
        }
        singleBatches = ++batch == 1 ? (singleBatches << 1) | 1 : singleBatches & ~1;
    }

    /** Whether it has acknowledged a later delivery than the one with this number, which so has left its prefetch buffer. */
    public boolean hasPassed(int number) {
        return number - reached < 0;
    }

    /** The number of its unsettled deliveries that it has not {@linkplain #hasPassed passed}, at most. */
    public int buffered(int delivered, int unsettled) {
        return Math.min(unsettled, delivered - reached);
    }

    /** How many messages it has lately been seen to process together, or to acknowledge as one batch. */
    public double concurrency() {
        return Math.max(overlap, largestBatch);
    }

    /** The same without batches. */
    double overlap() {
        return overlap;
    }

    /** Its largest recent batch; 1 if most of its recent batches had only one message, as with a thread pool after a burst. */
    public double batchSize() {
        int singles = Integer.bitCount(singleBatches & ((1 << OBSERVATIONS) - 1));
        return 2 * singles > OBSERVATIONS ? 1 : largestBatch;
    }

    /** Whether the latest acknowledgement belongs to the same batch as the one before. */
    boolean isInBatch() {
        return batch > 1;
    }

    public boolean acknowledgesEachMessage() {
        return Integer.numberOfTrailingZeros(singleBatches) < OBSERVATIONS;
    }

    /** The time of its last acknowledgement; {@link Long#MIN_VALUE} if there was none. */
    public long acknowledgedMillis() {
        return acknowledgedMillis;
    }

    public boolean hasAcknowledged() {
        return acknowledgedMillis != Long.MIN_VALUE;
    }

    public boolean hasAcknowledgedSince(long millis) {
        return acknowledgedMillis >= millis;
    }

    /** Whether its next acknowledgement is overdue, provided that it has unsettled deliveries. */
    public boolean isSilent(long nowMillis) {
        return nowMillis >= silentFromMillis;
    }
}
