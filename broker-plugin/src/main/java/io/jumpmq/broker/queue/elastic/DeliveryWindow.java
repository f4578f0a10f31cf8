package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;

/**
 * Limits the unsettled deliveries of one consumer of a queue with tenants to about as many as it needs to stay busy. No
 * tenant can overtake the messages in a consumer's prefetch buffer, and many clients set no prefetch limit.
 *
 * <p>The window grows while deliveries are acknowledged about as fast as they can be, and shrinks while they are late. It is
 * never less than twice the number of messages that the consumer has been seen to process together. Deliveries are also
 * late if the work has become slower. That shows in latencies that do not depend on the <i>depth</i>, which is the number
 * of the consumer's unsettled deliveries at the time of a delivery.
 */
final class DeliveryWindow {
    private static final int FIRST = 16;
    private static final int MIN = 2;

    /** A delivery is late if its latency exceeds this time plus twice the shortest latency. */
    private static final long TOLERATED_MILLIS = 100;

    // A delivery within this multiple of the shortest latency has not waited at all, and adds this much to the window.
    private static final double PROMPT = 1.2;
    private static final int PROMPT_GROWTH = 3;

    // Latencies are steady if this many in a row differ from the first by at most this share.
    private static final int STEADY_RUN = 16;
    private static final double STEADY_SHARE = 0.1;

    /** The evidence of concurrent processing fades over about this many windows of acknowledgements. */
    private static final int FADE_WINDOWS = 16;

    // Acknowledgements form one batch if they are at most this far apart, and span at most this share of their latency.
    private static final long BATCH_GAP_MILLIS = 2;
    private static final double BATCH_SHARE = 0.25;

    /** A consumer is silent if it has acknowledged nothing for this time plus twice its last latency. */
    private static final long SILENT_MILLIS = 1_000;

    // The bounds of the step by which a silent consumer's window grows.
    private static final int FIRST_STEP = 2;
    private static final int MAX_STEP = 64;

    private final QueueConsumer consumer;
    private double size = FIRST;
    private double concurrency;
    private double largestBatch;
    private long shortestMillis = Long.MAX_VALUE;
    private long silentFromMillis = Long.MIN_VALUE;
    private int step = FIRST_STEP;

    // The current run of similar latencies: its length, and the latency and depth of its first delivery.
    private int runLength;
    private long runMillis;
    private int runDepth;

    // The latest batch of acknowledgements: the times of its first and last one, and their number.
    private long batchMillis;
    private long acknowledgedMillis;
    private int batch;

    /** How many acknowledgements came in the millisecond of the latest one. */
    private int together;

    DeliveryWindow(QueueConsumer consumer) {
        this.consumer = consumer;
        apply();
    }

    /** Notes a delivery that already counts among the consumer's unsettled ones. */
    void delivered(long nowMillis) {
        if (consumer.unacknowledged() == 1) {
            silentFromMillis = Math.max(silentFromMillis, nowMillis + SILENT_MILLIS);
        }
    }

    /**
     * Notes an acknowledgement of a delivery that still counts among the consumer's unsettled ones.
     *
     * @param number how many deliveries the consumer had received with this one
     */
    void acknowledged(int number, int depth, long latencyMillis, long nowMillis) {
        shortestMillis = Math.min(shortestMillis, latencyMillis);
        together = nowMillis == acknowledgedMillis ? together + 1 : 1;
        extendBatch(latencyMillis, nowMillis);
        silentFromMillis = nowMillis + SILENT_MILLIS + 2 * latencyMillis;
        step = FIRST_STEP;
        int unsettledUpToThis = consumer.unacknowledged() - (consumer.delivered() - number);
        double kept = 1 - 1 / (FADE_WINDOWS * size);
        largestBatch = Math.max(largestBatch * kept, batch);
        concurrency = Math.max(concurrency * kept, Math.max(unsettledUpToThis, together));
        double least = Math.max(MIN, 2 * concurrency);
        boolean isSteady = extendRun(depth, latencyMillis);
        long toleratedMillis = TOLERATED_MILLIS + 2 * shortestMillis;
        if (latencyMillis > toleratedMillis) {
            size -= 0.5;
            // A consumer with one thread has steady latencies only at a steady depth, and acknowledges in order.
            if (size <= least ? isSteady || unsettledUpToThis > 1 : isSteady && 3 * depth <= 2 * runDepth) {
                shortestMillis = latencyMillis * 3 / 4;
            }
        } else if (2 * consumer.unacknowledged() >= size) {
            double toleratedDepth = (double) depth * toleratedMillis / Math.max(1, latencyMillis);
            boolean isPrompt = latencyMillis <= PROMPT * shortestMillis;
            size = isPrompt ? size + PROMPT_GROWTH : Math.max(size, Math.min(size + 1, toleratedDepth));
        }
        size = Math.max(size, Math.max(least, 2 * largestBatch));
        apply();
    }

    /** How many messages the consumer has lately been seen to process together. */
    int concurrency() {
        return (int) Math.ceil(Math.max(concurrency, largestBatch));
    }

    /** Adds an acknowledgement to the batch, or starts a new one. Many clients acknowledge a batch message by message. */
    private void extendBatch(long latencyMillis, long nowMillis) {
        if (nowMillis - acknowledgedMillis > BATCH_GAP_MILLIS
                || nowMillis - batchMillis > BATCH_SHARE * latencyMillis) {
            batchMillis = nowMillis;
            batch = 0;
        }
        acknowledgedMillis = nowMillis;
        batch++;
    }

    /** Adds a latency to the run, or starts a new one. Returns whether the latencies are steady. A batch counts once. */
    private boolean extendRun(int depth, long latencyMillis) {
        if (Math.abs(latencyMillis - runMillis) > STEADY_SHARE * runMillis) {
            runLength = 0;
            runMillis = latencyMillis;
            runDepth = depth;
        }
        runLength = Math.min(STEADY_RUN, runLength + (together == 1 ? 1 : 0));
        return runLength == STEADY_RUN;
    }

    /**
     * Allows a silent consumer more deliveries, and returns whether it did. Such a consumer may be waiting for a full
     * batch, or have idle handlers beside ones that hang. It gets one for each second, but in ever larger steps, because a
     * trickle would keep it from acknowledging an incomplete batch. To be called about once a second.
     *
     * @param usualConcurrency the {@link #concurrency} of the queue's consumer that acknowledged last. A consumer that has
     *     never acknowledged probably runs the same program, so it gets that many at once
     */
    boolean widenIfSilent(int usualConcurrency, long nowMillis) {
        boolean widens = nowMillis >= silentFromMillis && consumer.unacknowledged() >= (int) size;
        if (widens) {
            size = Math.max(consumer.unacknowledged() + step, concurrency == 0 ? usualConcurrency : 0);
            silentFromMillis = nowMillis + step * SILENT_MILLIS;
            step = Math.min(MAX_STEP, 2 * step);
            apply();
        }
        return widens;
    }

    private void apply() {
        consumer.setDeliveryWindow((int) size);
    }
}
