package io.jumpmq.broker.queue.limit;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;

/** Applies {@link DeliveryLimits} to a queue or a tenant. It spaces deliveries evenly, and saves up none while idle. */
public final class Limiter {
    /** A delivery that is late by up to this time, because a timer was, does not postpone the following ones. */
    private static final double CATCH_UP_MILLIS = 10;

    /** A delivery that is later than this follows an idle period, so the following ones catch up nothing. */
    private static final double IDLE_MILLIS = 100;

    /**
     * Each interval is longer than the rate requires by this much for each second, and by this much at most, so that
     * neither catching up nor a short delay before the socket is written exceeds the rate.
     */
    private static final double MARGIN_MILLIS = 20;

    /** The rate counts as reached once deliveries have followed it for this long, plus one and a half intervals. */
    private static final double REACHED_MILLIS = 500;

    /** Unused time cancels this multiple of used time, so the rate counts as reached only if four fifths are used. */
    private static final double UNUSED_WEIGHT = 4;

    private DeliveryLimits limits = DeliveryLimits.NONE;
    private double intervalMillis;

    /** When the latest delivery was due. */
    private double lastMillis = Double.NEGATIVE_INFINITY;

    /** For how long deliveries have recently followed the rate, less the weighted time that they left unused. */
    private double usedMillis;

    /** Applies new limits, also to the wait for the next delivery. */
    public void adopt(DeliveryLimits next) {
        Rate rate = next.rate();
        double exactMillis = rate == null ? 0 : (double) rate.periodMillis() / rate.count();
        limits = next;
        intervalMillis = exactMillis + MARGIN_MILLIS * Math.min(1, exactMillis / 1_000);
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
            double dueMillis = lastMillis + intervalMillis;
            usedMillis = Math.max(0, Math.min(4 * reachedMillis(), usedAt(nowMillis) + intervalMillis));
            lastMillis =
                    nowMillis - dueMillis > IDLE_MILLIS ? nowMillis : Math.max(dueMillis, nowMillis - CATCH_UP_MILLIS);
        }
    }

    /** Whether deliveries have lately been about as frequent as the rate allows. */
    public boolean isAtRate(long nowMillis) {
        return intervalMillis > 0 && usedAt(nowMillis) >= reachedMillis();
    }

    private double reachedMillis() {
        return REACHED_MILLIS + 1.5 * intervalMillis;
    }

    private double usedAt(long nowMillis) {
        return usedMillis - UNUSED_WEIGHT * Math.max(0, nowMillis - CATCH_UP_MILLIS - lastMillis - intervalMillis);
    }
}
