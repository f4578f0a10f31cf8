package io.jumpmq.broker.queue.limit;

/**
 * Spaces deliveries after an outage or a back-off, so that the backlog does not hit the service in one burst. The rate starts
 * low, and doubles until it is no limit any more.
 */
public final class Pacer {
    /** After so many doublings, a rate of 16 deliveries a second has become more than 100,000. */
    public static final int DOUBLINGS = 14;

    /** The time in which the rate usually doubles. */
    public static final long DOUBLING_MILLIS = 250;

    /** A steady rise begins with this many deliveries in the time of one doubling. */
    private static final double FIRST_DELIVERIES = 4;

    private final long startMillis;
    private final long riseMillis;
    private final double firstIntervalMillis;
    private final int exponent;
    private double nextMillis;

    private Pacer(long startMillis, long riseMillis, double firstIntervalMillis, int exponent) {
        this.startMillis = startMillis;
        this.riseMillis = riseMillis;
        this.firstIntervalMillis = firstIntervalMillis;
        this.exponent = exponent;
        this.nextMillis = (double) startMillis;
    }

    /** A rise in which each doubling takes the same time. */
    public static Pacer steady(long startMillis, long doublingMillis) {
        return new Pacer(startMillis, DOUBLINGS * doublingMillis, doublingMillis / FIRST_DELIVERIES, 1);
    }

    /** A rise that stays near its first rate for long, because its doublings grow with the square of the time. */
    static Pacer cautious(long startMillis, long riseMillis, double firstIntervalMillis) {
        return new Pacer(startMillis, riseMillis, firstIntervalMillis, 2);
    }

    /** The time from which the next delivery may leave. */
    public long nextMillis() {
        return Math.min((long) nextMillis, endMillis());
    }

    /** The time from which it limits nothing. */
    public long endMillis() {
        return startMillis + riseMillis;
    }

    /** Counts a delivery, and returns whether it was part of the rise. */
    public boolean delivered(long nowMillis) {
        if (nowMillis < startMillis || nowMillis >= endMillis()) {
            return false;
        }
        double doublings = DOUBLINGS * Math.pow((double) (nowMillis - startMillis) / riseMillis, exponent);
        nextMillis = Math.max(nextMillis, (double) nowMillis) + firstIntervalMillis / Math.pow(2, doublings);
        return true;
    }
}
