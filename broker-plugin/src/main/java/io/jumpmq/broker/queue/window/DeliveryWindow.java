package io.jumpmq.broker.queue.window;

/**
 * Limits the unsettled deliveries of one consumer, or of one channel, to about as many as it needs to stay busy. No tenant can overtake the
 * messages in a consumer's prefetch buffer, no other consumer can take them over, and many clients set no prefetch limit.
 *
 * <p>The window grows while deliveries are acknowledged about as fast as they can be, and shrinks while they are late. It is
 * never less than the consumer's {@code x-concurrency}, or than twice the number of messages that it has been seen to
 * process together. Deliveries are also late if the work has become slower. That shows in latencies that do not depend on
 * the <i>depth</i>, which is the number of the consumer's unsettled deliveries at the time of a delivery.
 */
public final class DeliveryWindow {
    private static final int FIRST = 16;
    private static final int MIN = 2;

    /** A delivery is late if its latency exceeds this time plus twice the shortest latency. */
    private static final long TOLERATED_MILLIS = 100;

    /** Two latencies are similar if they differ by at most this share. A run of similar latencies is steady. */
    private static final double SIMILAR = 0.2;

    /** A delivery whose latency is similar to the shortest has not waited at all, and adds this much to the window. */
    private static final int PROMPT_GROWTH = 3;

    /** The largest step by which a silent consumer's window grows. */
    private static final int MAX_STEP = 64;

    private final AckPattern pattern;

    /** The consumer's {@code x-concurrency}; 0 if it has none. */
    private final int stated;

    private double size;
    private long shortestMillis = Long.MAX_VALUE;
    private long nextStepMillis = Long.MIN_VALUE;
    private int step = MIN;

    // The current run of similar latencies: its length, and the latency and depth of its first delivery.
    private int runLength;
    private long runMillis;
    private int runDepth;

    public DeliveryWindow(AckPattern pattern, int stated) {
        this.pattern = pattern;
        this.stated = stated;
        this.size = stated > 0 ? stated : FIRST;
    }

    public int size() {
        return (int) size;
    }

    /** Follows an acknowledgement that the pattern has counted, with the same {@code delivered} and {@code unsettled}. */
    public void acknowledged(int depth, int delivered, int unsettled, long latencyMillis) {
        shortestMillis = Math.min(shortestMillis, latencyMillis);
        step = MIN;
        nextStepMillis = Long.MIN_VALUE;
        int least = Math.max(MIN, stated);
        boolean isSteady = extendRun(depth, latencyMillis);
        long toleratedMillis = TOLERATED_MILLIS + 2 * shortestMillis;
        if (latencyMillis > toleratedMillis) {
            size -= 0.5;
            int passed = unsettled - pattern.buffered(delivered, unsettled);
            if (hasWorkSlowed(isSteady, size <= Math.max(least, 2 * pattern.overlap()), depth, passed)) {
                shortestMillis = latencyMillis * 3 / 4;
            }
        } else if (2 * unsettled >= size) {
            double toleratedDepth = (double) depth * toleratedMillis / Math.max(1, latencyMillis);
            boolean isPrompt = latencyMillis <= (1 + SIMILAR) * shortestMillis;
            size = isPrompt ? size + PROMPT_GROWTH : Math.max(size, Math.min(size + 1, toleratedDepth));
        }
        size = Math.max(size, Math.max(least, 2 * pattern.concurrency()));
    }

    /** A consumer with one thread has steady latencies only at a steady depth, and acknowledges in order. */
    private boolean hasWorkSlowed(boolean isSteady, boolean isSmallest, int depth, int passed) {
        if (isSmallest) {
            return isSteady || passed > 1;
        }
        return isSteady && 3 * depth <= 2 * runDepth;
    }

    /** Adds a latency to the run, or starts a new one. Returns whether the latencies are steady. A batch counts once. */
    private boolean extendRun(int depth, long latencyMillis) {
        if (Math.abs(latencyMillis - runMillis) > SIMILAR * runMillis) {
            runLength = 0;
            runMillis = latencyMillis;
            runDepth = depth;
        }
        runLength = Math.min(AckPattern.OBSERVATIONS, runLength + (pattern.isInBatch() ? 0 : 1));
        return runLength == AckPattern.OBSERVATIONS;
    }

    /**
     * Allows a silent consumer more deliveries, unless it has stated its concurrency, and returns whether it did. Such a
     * consumer may be waiting for a full batch, or have idle handlers beside ones that hang. It gets one for each second,
     * but in ever larger steps, because a trickle would keep it from acknowledging an incomplete batch. To be called about
     * once a second.
     *
     * @param least how many deliveries it gets without such a wait
     */
    public boolean widenIfSilent(int unsettled, int least, long nowMillis) {
        if (stated > 0 || unsettled < (int) size || !pattern.isSilent(nowMillis)) {
            return false;
        } else if (least > unsettled) {
            size = least;
            return true;
        } else if (nowMillis < nextStepMillis) {
            return false;
        }
        size = unsettled + step;
        nextStepMillis = nowMillis + step * AckPattern.SILENT_MILLIS;
        step = Math.min(MAX_STEP, 2 * step);
        return true;
    }
}
