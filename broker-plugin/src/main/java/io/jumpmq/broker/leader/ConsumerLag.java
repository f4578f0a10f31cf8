package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.MessageQueue;

/**
 * Decides whether a queue's consumers are behind, but fast enough to catch up if its publishers paused briefly. Use it
 * only on the queue's loop.
 */
final class ConsumerLag {
    /** Consumers count as behind if the footprint of the ready messages exceeds this. */
    private static final long MAX_LAG_BYTES = 128 << 10;

    /**
     * Consumers count as fast if they take this many messages per millisecond. Slower ones gain nothing when publishers
     * pause.
     */
    private static final double FAST_PER_MILLI = 1;

    /**
     * When the rate is compared with {@link #FAST_PER_MILLI}, each delivery counts once more for every this many bytes
     * of the average message.
     */
    private static final long LARGE_BYTES = 64 << 10;

    /**
     * Consumers still count as fast for this long after they were last measured as fast, because they may get no
     * messages while publishers use all the CPU.
     */
    private static final long FAST_MILLIS = 500;

    private static final long SAMPLE_MILLIS = 10;

    private long sampledMillis;
    private long sampledDeliveries;
    private long fastUntilMillis;

    void sample(MessageQueue queue, long nowMillis) {
        if (nowMillis - sampledMillis >= SAMPLE_MILLIS) {
            long deliveries = queue.counters().delivered() + queue.counters().deliveredNoAck();
            long weight = 1 + queue.statistics().readyBytes() / Math.max(1, queue.ready()) / LARGE_BYTES;
            if ((deliveries - sampledDeliveries) * weight >= FAST_PER_MILLI * (nowMillis - sampledMillis)) {
                fastUntilMillis = nowMillis + FAST_MILLIS;
            }
            sampledDeliveries = deliveries;
            sampledMillis = nowMillis;
        }
    }

    boolean isBehind(MessageQueue queue, long nowMillis) {
        return nowMillis < fastUntilMillis
                && !queue.isRestricted()
                && queue.statistics().lagBytes() > MAX_LAG_BYTES;
    }
}
