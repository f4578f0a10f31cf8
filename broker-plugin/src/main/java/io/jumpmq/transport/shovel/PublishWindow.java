package io.jumpmq.transport.shovel;

/**
 * Limits the unconfirmed messages of a {@link RemoteTarget}. A full queue may accept a message that was in flight behind
 * one that it has refused, which reorders them. So the window starts small with each burst, and grows only by what the
 * destination accepts. After a nack it is one message, until the destination has refused none for a while.
 */
final class PublishWindow {
    static final int INITIAL = 16;
    static final long CAUTION_MILLIS = 30_000;

    /** A burst ends when nothing has been in flight for this long. */
    static final long IDLE_MILLIS = 1_000;

    private int size = INITIAL;

    /** The most messages that were in flight in this burst. */
    private int peak;

    private long cautiousUntilMillis = Long.MIN_VALUE;
    private long burstEndMillis = Long.MIN_VALUE;

    /** Whether another message may be sent. */
    boolean admits(int inFlight, long nowMillis) {
        if (inFlight == 0 && nowMillis >= burstEndMillis) {
            restart();
        }
        return inFlight < (nowMillis < cautiousUntilMillis ? 1 : size);
    }

    /** @param inFlight includes the confirmed messages. The window grows to at most twice what was used */
    void confirmed(int count, int inFlight, long nowMillis) {
        burstEndMillis = nowMillis + IDLE_MILLIS;
        peak = Math.max(peak, inFlight);
        size = Math.max(size, Math.min(size + count, 2 * peak));
    }

    void nacked(long nowMillis) {
        restart();
        cautiousUntilMillis = nowMillis + CAUTION_MILLIS;
    }

    private void restart() {
        size = INITIAL;
        peak = 0;
    }
}
