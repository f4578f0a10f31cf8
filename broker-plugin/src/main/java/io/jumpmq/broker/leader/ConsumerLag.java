package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.MessageQueue;

/** Tells whether a queue's consumers would catch up if its publishers paused. On the queue's loop. */
final class ConsumerLag {
    /** Consumers count as behind if the footprint of the ready messages exceeds this. */
    private static final long MAX_LAG_BYTES = 128 << 10;

    /**
     * Consumers count as fast if they take this many messages per millisecond. Slower ones gain nothing when publishers
     * pause.
     */
    private static final double FAST_PER_MILLI = 1;

    /** In that rate, a large message counts as one more message for each multiple of this size. */
    private static final long LARGE_BYTES = 64 << 10;

    /**
     * Consumers still count as fast for this long after a fast sample, because they take nothing while publishers use
     * all the CPU.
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
        return nowMillis < fastUntilMillis && queue.statistics().lagBytes() > MAX_LAG_BYTES;
    }
}
