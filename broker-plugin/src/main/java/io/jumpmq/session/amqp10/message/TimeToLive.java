package io.jumpmq.session.amqp10.message;

import org.jspecify.annotations.Nullable;

/**
 * Converts a message's time to live. AMQP 1.0 has 32 bits of milliseconds; AMQP 0-9-1 has decimal text for up to ten
 * years.
 */
final class TimeToLive {
    /** The largest time to live in AMQP 1.0, in milliseconds: about 49 days. */
    static final long MAX = 0xffff_ffffL;

    private TimeToLive() {}

    /**
     * Converts an expiration property, clamped to the range of AMQP 1.0. Returns null if it is not a number, although
     * publishing should have refused that.
     */
    static @Nullable Long of(String expiration) {
        try {
            return Math.max(0, Math.min(MAX, Long.parseLong(expiration)));
        } catch (NumberFormatException e) {
            return null;
        }
    }
}
