package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.MessageQueue;

/** Tells whether a queue's consumers would catch up if its publishers paused. On the queue's loop. */
final class ConsumerLag {
    /** The footprint of ready messages above which consumers are behind. */
    private static final long MAX_LAG_BYTES = 128 << 10;

    /** Consumers that take fewer messages a millisecond gain nothing when publishers pause. */
    private static final double FAST_PER_MILLI = 1;

    /** A large message counts once more for each multiple of this size. */
    private static final long LARGE_BYTES = 64 << 10;

    /** Consumers count as fast for this long, because they take nothing while publishers use all the CPU. */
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
