package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.settings.ElasticSettings;

/**
 * Limits the unsettled deliveries of one consumer to about as many as it needs to stay busy. No tenant can overtake the
 * messages in a consumer's prefetch buffer, no other consumer can take them over, and many clients set no prefetch limit.
 *
 * <p>The window grows while deliveries are acknowledged about as fast as they can be, and shrinks while they are late. It is
 * never less than the consumer's {@code x-concurrency}, or than twice the number of messages that it has been seen to
 * process together. Deliveries are also late if the work has become slower. That shows in latencies that do not depend on
 * the <i>depth</i>, which is the number of the consumer's unsettled deliveries at the time of a delivery.
 */
final class DeliveryWindow {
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

    private final QueueConsumer consumer;
    private final ConsumerProfile profile;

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

    DeliveryWindow(QueueConsumer consumer, ConsumerProfile profile) {
        this.consumer = consumer;
        this.profile = profile;
        this.stated = consumer.options().concurrency();
        this.size = stated > 0 ? stated : FIRST;
    }

    /**
     * Limits the consumer if its buffer would otherwise keep tenants from their turns, or keys from other consumers, or if
     * it has stated its concurrency. To be called after each change of the window, the settings or the prefetch limit.
     */
    void apply(ElasticSettings settings) {
        boolean applies = stated > 0
                || settings.tenants() != null
                || (settings.balance().movesByLag() && consumer.hasNoPrefetchLimit());
        consumer.setDeliveryWindow(applies ? (int) size : QueueConsumer.NO_WINDOW);
    }

    /** Follows an acknowledgement that the profile has counted. Its delivery is still among the unsettled ones. */
    void acknowledged(int depth, long latencyMillis) {
        shortestMillis = Math.min(shortestMillis, latencyMillis);
        step = MIN;
        nextStepMillis = Long.MIN_VALUE;
        int least = Math.max(MIN, stated);
        boolean isSteady = extendRun(depth, latencyMillis);
        long toleratedMillis = TOLERATED_MILLIS + 2 * shortestMillis;
        if (latencyMillis > toleratedMillis) {
            size -= 0.5;
            if (hasWorkSlowed(isSteady, size <= Math.max(least, 2 * profile.overlap()), depth)) {
                shortestMillis = latencyMillis * 3 / 4;
            }
        } else if (2 * consumer.unacknowledged() >= size) {
            double toleratedDepth = (double) depth * toleratedMillis / Math.max(1, latencyMillis);
            boolean isPrompt = latencyMillis <= (1 + SIMILAR) * shortestMillis;
            size = isPrompt ? size + PROMPT_GROWTH : Math.max(size, Math.min(size + 1, toleratedDepth));
        }
        size = Math.max(size, Math.max(least, 2 * profile.concurrency()));
    }

    /** A consumer with one thread has steady latencies only at a steady depth, and acknowledges in order. */
    private boolean hasWorkSlowed(boolean isSteady, boolean isSmallest, int depth) {
        if (isSmallest) {
            return isSteady || consumer.unacknowledged() - profile.buffered(consumer) > 1;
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
        runLength = Math.min(ConsumerProfile.OBSERVATIONS, runLength + (profile.isInBatch() ? 0 : 1));
        return runLength == ConsumerProfile.OBSERVATIONS;
    }

    /**
     * Allows a silent consumer more deliveries, unless it has stated its concurrency, and returns whether it did. Such a
     * consumer may be waiting for a full batch, or have idle handlers beside ones that hang. It gets one for each second,
     * but in ever larger steps, because a trickle would keep it from acknowledging an incomplete batch. To be called about
     * once a second.
     *
     * @param least how many deliveries it gets without such a wait
     */
    boolean widenIfSilent(int least, long nowMillis) {
        int unsettled = consumer.unacknowledged();
        if (stated > 0 || unsettled < (int) size || !profile.isSilent(nowMillis)) {
            return false;
        } else if (least > unsettled) {
            size = least;
            return true;
        } else if (nowMillis < nextStepMillis) {
            return false;
        }
        size = unsettled + step;
        nextStepMillis = nowMillis + step * ConsumerProfile.SILENT_MILLIS;
        step = Math.min(MAX_STEP, 2 * step);
        return true;
    }
}
