package io.jumpmq.broker.queue.limit;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;

/** Applies {@link DeliveryLimits} to a queue or a tenant. It spaces deliveries evenly, and saves up none while idle. */
public final class Limiter {
    /** A delivery that is late by up to this time, because a timer was, does not postpone the following ones. */
    private static final double CATCH_UP_MILLIS = 10;

    /** Deliveries are this much further apart than the rate requires, so that catching up never exceeds the rate. */
    private static final double MARGIN = 1.02;

    private DeliveryLimits limits = DeliveryLimits.NONE;
    private double intervalMillis;

    /** When the latest delivery was due. */
    private double lastMillis = Double.NEGATIVE_INFINITY;

    /** Applies new limits, also to the wait for the next delivery. */
    public void adopt(DeliveryLimits next) {
        Rate rate = next.rate();
        limits = next;
        intervalMillis = rate == null ? 0 : MARGIN * rate.periodMillis() / rate.count();
    }

    /** Whether this many unsettled deliveries forbid another. */
    public boolean isFull(int unsettled) {
        return unsettled >= limits.maxUnacked();
    }

    /** The time from which the rate allows the next delivery. */
    public long nextMillis() {
        return intervalMillis == 0 ? Long.MIN_VALUE : (long) Math.ceil(lastMillis + intervalMillis);
    }

    public void delivered(long nowMillis) {
        if (intervalMillis > 0) {
            lastMillis = Math.max(lastMillis + intervalMillis, nowMillis - CATCH_UP_MILLIS);
        }
    }
}
