package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import java.util.function.LongSupplier;

/**
 * How long a {@link HandOverPause} waits for the next settlement of the active consumer.
 * It waits twice the longest time that this consumer has recently needed, whether for a long job or for its other queues.
 *
 * <p>That time runs from the consumer's last delivery or settlement to its next settlement. So it omits the time in which a consumer
 * waits for more messages to complete a batch, which would never end in a pause.
 */
final class Patience {
    static final long MAX_MILLIS = 600_000;

    /** A time is remembered for this multiple of its length. */
    private static final int MEMORY_FACTOR = 10;

    /** A stall may use up this fraction of another timeout that runs meanwhile. */
    private static final int TIMEOUT_DIVISOR = 4;

    final QueueConsumer consumer;
    private final LongSupplier timeoutMillis;
    private int settled;

    /** The time of the consumer's last delivery or settlement. */
    private long sinceMillis;

    private long neededMillis;
    private long forgetAtMillis;

    /** @param timeoutMillis gives the shortest other timeout that runs during a wait, or {@link Long#MAX_VALUE} */
    Patience(QueueConsumer consumer, LongSupplier timeoutMillis, long nowMillis) {
        this.consumer = consumer;
        this.timeoutMillis = timeoutMillis;
        this.settled = settledNow();
        this.sinceMillis = nowMillis;
    }

    void noteDelivery(long nowMillis) {
        sinceMillis = nowMillis;
    }

    /** Learns from the consumer's settlements since the last call. */
    void noteSettlements(long nowMillis) {
        boolean hasSettled = settledNow() - settled > 0 && !consumer.noAck();
        settled = settledNow();
        if (hasSettled) {
            remember(Math.min(MAX_MILLIS, nowMillis - sinceMillis), nowMillis);
            sinceMillis = nowMillis;
        }
    }

    /** A similar time renews the memory, so that it has no gap while the consumer keeps its pace. */
    private void remember(long millis, long nowMillis) {
        if (nowMillis >= forgetAtMillis) {
            neededMillis = 0;
        }
        if (2 * millis >= neededMillis) {
            neededMillis = Math.max(neededMillis, millis);
            forgetAtMillis = nowMillis + MEMORY_FACTOR * neededMillis;
        }
    }

    /** How many deliveries the consumer has settled in total. The counter may wrap around. */
    int settledNow() {
        return consumer.delivered() - consumer.unacknowledged();
    }

    /** The wait in a {@link HandOverPause}. A consumer that needs more messages before it acknowledges must not run into a timeout. */
    long inPauseMillis(long leastMillis) {
        long mostMillis = 1 + timeoutMillis.getAsLong() / TIMEOUT_DIVISOR;
        return Math.min(Math.min(MAX_MILLIS, mostMillis), Math.max(leastMillis, 2 * neededMillis));
    }
}
