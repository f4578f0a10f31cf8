package io.jumpmq.broker.queue.limit;

/**
 * The time for which workers have asked a tenant or a queue to wait, and the gradual start after it. Deliveries begin at
 * a low rate that doubles quickly, as after an outage. If a further back-off interrupts that rise, the service has
 * shown how much it takes. The next rise then begins just below that rate, and stays near it at first: the
 * longer, the more often that has happened in a row.
 */
public final class BackOff {
    /** No rise lasts longer. */
    public static final long MAX_RISE_MILLIS = 60_000;

    private static final long FIRST_SLOW_RISE_MILLIS = MAX_RISE_MILLIS / 8;

    /** The share of the measured rate at which a slow rise begins. */
    private static final double MEASURED_SHARE = 0.9;

    /** Services seldom count calls over less than this time, so a shorter burst does not show a higher rate. */
    private static final long MIN_MEASURED_MILLIS = 1_000;

    private long untilMillis;
    private Pacer pacer;

    /** The deliveries since the end of the wait. */
    private int delivered;

    // The deliveries of the interrupted rise that have not been backed off, and the duration of that rise.
    private int accepted;
    private long measuredMillis;

    private long slowRiseMillis;

    public BackOff(long untilMillis) {
        this.untilMillis = untilMillis;
        this.pacer = newPacer();
    }

    /** The end of the wait. Any thread may call it, and the value may be slightly stale. */
    public long untilMillis() {
        return untilMillis;
    }

    /** The time from which the next delivery may leave. */
    public long nextMillis() {
        return pacer.nextMillis();
    }

    /** Applies a further request. It never shortens the wait. */
    public void extend(long endMillis, long nowMillis) {
        if (nowMillis >= untilMillis) {
            boolean isRising = nowMillis < pacer.endMillis();
            slowRiseMillis =
                    isRising && accepted > 0 ? Math.min(MAX_RISE_MILLIS, 2 * slowRiseMillis) : FIRST_SLOW_RISE_MILLIS;
            accepted = isRising ? delivered : 0;
            measuredMillis = Math.max(MIN_MEASURED_MILLIS, nowMillis - untilMillis);
            delivered = 0;
        }
        accepted--;
        untilMillis = Math.max(untilMillis, endMillis);
        pacer = newPacer();
    }

    /** Ends the wait for an operator. A quick rise follows. */
    public void end(long nowMillis) {
        untilMillis = nowMillis;
        accepted = 0;
        delivered = 0;
        pacer = newPacer();
    }

    public void delivered(long nowMillis) {
        delivered += pacer.delivered(nowMillis) ? 1 : 0;
    }

    private Pacer newPacer() {
        return accepted > 0
                ? Pacer.cautious(untilMillis, slowRiseMillis, measuredMillis / (MEASURED_SHARE * accepted))
                : Pacer.steady(untilMillis, Pacer.DOUBLING_MILLIS);
    }
}
