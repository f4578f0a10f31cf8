package io.jumpmq.broker.loop;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A node's clock: the wall-clock time at its start, plus the time since then by a monotonic clock. Expiry, heartbeats
 * and leases are therefore not affected when the system clock is set. A restart reads the wall clock again.
 * Thread-safe.
 */
public final class SteadyClock {
    private final LongSupplier wallMillis;
    private final LongSupplier nanoTime;
    private final long startedMillis;
    private final long startedNanos;

    /**
     * Creates a clock that starts now.
     *
     * @param wallMillis milliseconds since 1970, which may jump
     * @param nanoTime a monotonic time in nanoseconds
     */
    public SteadyClock(LongSupplier wallMillis, LongSupplier nanoTime) {
        this.wallMillis = wallMillis;
        this.nanoTime = nanoTime;
        this.startedMillis = wallMillis.getAsLong();
        this.startedNanos = nanoTime.getAsLong();
    }

    /** Creates a clock from the system's clocks. */
    public static SteadyClock ofMachine() {
        return new SteadyClock(System::currentTimeMillis, System::nanoTime);
    }

    /** When it started, in milliseconds since 1970. */
    public long startedMillis() {
        return startedMillis;
    }

    /** Milliseconds since 1970, if the wall clock was right at the start. It never decreases. */
    public long nowMillis() {
        return startedMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startedNanos);
    }

    /** The system clock's time in milliseconds since 1970. It jumps when that clock is set. */
    public long wallMillis() {
        return wallMillis.getAsLong();
    }
}
