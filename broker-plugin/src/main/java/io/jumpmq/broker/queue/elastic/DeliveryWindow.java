package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;

/**
 * Limits the unsettled deliveries of one consumer of a queue with tenants to about as many as it needs to stay busy. No
 * tenant can overtake the messages in a consumer's prefetch buffer, and many clients set no prefetch limit.
 *
 * <p>The window grows while deliveries are acknowledged about as fast as they can be, and shrinks while they wait. It is
 * never less than twice the number of messages that the consumer has been seen to process together.
 */
final class DeliveryWindow {
    private static final int FIRST = 16;
    private static final int MIN = 2;

    /** A delivery has not waited if its latency is at most this time plus twice the shortest latency. */
    private static final long TOLERATED_MILLIS = 100;

    /** The evidence of concurrent processing fades over about this many windows of acknowledgements. */
    private static final int FADE_WINDOWS = 16;

    /** A consumer is silent if it has acknowledged nothing for this time plus twice its last latency. */
    private static final long SILENT_MILLIS = 1_000;

    private final QueueConsumer consumer;
    private double size = FIRST;
    private double concurrency;
    private long shortestMillis = Long.MAX_VALUE;
    private long silentFromMillis = Long.MIN_VALUE;

    // The time of the latest acknowledgement, and how many came in that millisecond.
    private long acknowledgedMillis;
    private int together;

    DeliveryWindow(QueueConsumer consumer) {
        this.consumer = consumer;
        apply();
    }

    /** Notes a delivery that already counts among the consumer's unsettled ones. */
    void delivered(TenantEntry entry, long nowMillis) {
        entry.deliveryNumber = consumer.delivered();
        entry.depth = consumer.unacknowledged();
        if (entry.depth == 1) {
            silentFromMillis = Math.max(silentFromMillis, nowMillis + SILENT_MILLIS);
        }
    }

    /** Notes an acknowledgement of a delivery that still counts among the consumer's unsettled ones. */
    void acknowledged(TenantEntry entry, long latencyMillis, long nowMillis) {
        // A delivery with hardly any before it shows how long messages take now, even if that has become longer.
        shortestMillis = entry.depth <= MIN ? latencyMillis : Math.min(shortestMillis, latencyMillis);
        together = nowMillis == acknowledgedMillis ? together + 1 : 1;
        acknowledgedMillis = nowMillis;
        silentFromMillis = nowMillis + SILENT_MILLIS + 2 * latencyMillis;
        int unsettledUpToThis = consumer.unacknowledged() - (consumer.delivered() - entry.deliveryNumber);
        concurrency = Math.max(concurrency * (1 - 1 / (FADE_WINDOWS * size)), Math.max(unsettledUpToThis, together));
        if (latencyMillis > TOLERATED_MILLIS + 2 * shortestMillis) {
            size -= 0.5;
        } else if (2 * consumer.unacknowledged() >= size) {
            size++;
        }
        size = Math.max(size, Math.max(MIN, 2 * concurrency));
        apply();
    }

    /**
     * Allows a silent consumer one more delivery, and returns whether it did. Such a consumer may be waiting for a full
     * batch, or have idle handlers beside ones that hang. To be called about once a second.
     */
    boolean widenIfSilent(long nowMillis) {
        boolean widens = nowMillis >= silentFromMillis && consumer.unacknowledged() >= (int) size;
        if (widens) {
            size = consumer.unacknowledged() + 1;
            apply();
        }
        return widens;
    }

    private void apply() {
        consumer.setDeliveryWindow((int) size);
    }
}
