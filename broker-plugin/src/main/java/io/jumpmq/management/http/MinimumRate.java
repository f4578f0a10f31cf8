package io.jumpmq.management.http;

/**
 * The minimum transfer rate for a request or response, so that a slow client cannot hold a connection for ever. It
 * reads no clock; the caller passes the time.
 */
final class MinimumRate {
    /** The time before any bytes are required. */
    static final long GRACE_MILLIS = 10_000;

    /** The required rate after that time, about 64 KiB a second. */
    static final long MIN_BYTES_PER_MILLI = 64;

    private final long sinceMillis;

    MinimumRate(long sinceMillis) {
        this.sinceMillis = sinceMillis;
    }

    /** Whether the bytes transferred so far are too few for the elapsed time. */
    boolean isTooSlow(long bytes, long nowMillis) {
        return nowMillis - sinceMillis > GRACE_MILLIS + bytes / MIN_BYTES_PER_MILLI;
    }
}
