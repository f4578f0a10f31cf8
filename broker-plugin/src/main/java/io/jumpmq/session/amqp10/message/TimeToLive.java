package io.jumpmq.session.amqp10.message;

import org.jspecify.annotations.Nullable;

/** How long a message may wait: 32 bits of milliseconds in AMQP 1.0, up to ten years as decimal text in 0-9-1. */
final class TimeToLive {
    /** In milliseconds: 49 days. */
    static final long MAX = 0xffff_ffffL;

    private TimeToLive() {}

    /** What comes nearest to an expiration, which has been checked when it came; null if it is no number all the same. */
    static @Nullable Long of(String expiration) {
        try {
            return Math.max(0, Math.min(MAX, Long.parseLong(expiration)));
        } catch (NumberFormatException e) {
            return null;
        }
    }
}
