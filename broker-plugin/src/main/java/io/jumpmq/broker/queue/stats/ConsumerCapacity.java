package io.jumpmq.broker.queue.stats;

/**
 * The share of the recent time in which a queue could deliver at once, because no message waited for a consumer. As in
 * RabbitMQ, it is a moving average with a half-life of one second. The queue's loop writes it. Any thread may read it, and may
 * see a slightly stale value.
 */
public final class ConsumerCapacity {
    private static final double HALF_LIFE_MILLIS = 1_000;

    private boolean isWaiting;

    // The last change of isWaiting, and the share at that time.
    private long changedMillis;
    private double shareThen = 1;

    public void note(boolean messagesWait, long nowMillis) {
        if (messagesWait != isWaiting) {
            shareThen = share(nowMillis);
            changedMillis = nowMillis;
            isWaiting = messagesWait;
        }
    }

    public double share(long nowMillis) {
        if (nowMillis <= changedMillis) {
            return shareThen;
        }
        double present = isWaiting ? 0 : 1;
        return present + (shareThen - present) * Math.pow(0.5, (nowMillis - changedMillis) / HALF_LIFE_MILLIS);
    }
}
