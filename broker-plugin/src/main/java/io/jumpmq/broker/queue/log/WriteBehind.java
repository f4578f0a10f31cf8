package io.jumpmq.broker.queue.log;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.jumpmq.broker.loop.Loop;
import java.util.ArrayList;
import java.util.List;

/**
 * The state that the {@linkplain WriteBehindLog write-behind logs} of one loop share: the measured speed of the disk, a
 * memory limit and one timer. Use it only on that loop. Times come from {@link Loop#nanoTime}.
 */
public final class WriteBehind {
    /** The longest time for which a small message's write is delayed, not counting the wait for the next timer tick. */
    static final long MAX_HOLD_NANOS = MILLISECONDS.toNanos(40);

    public static final long TICK_MILLIS = 5;

    // Bounds on the memory of messages whose writes are delayed. Within them, all loops together use a sixteenth of the
    // memory for messages.
    public static final long MIN_BYTES = 4 << 20;
    private static final long MAX_BYTES = 32 << 20;
    private static final int MEMORY_DIVISOR = 16;

    /** The disk's speed cannot be measured while nothing is written, so a message is written at least this often. */
    static final long DISK_SAMPLE_NANOS = MILLISECONDS.toNanos(250);

    /**
     * A publisher's writes may be delayed by this much for each of its unconfirmed messages. Even if it waits for
     * confirms whenever it has that many outstanding, it can then send 40,000 messages a second (Little's law).
     */
    private static final long NANOS_PER_UNCONFIRMED = MICROSECONDS.toNanos(25);

    /**
     * The delay allowed for each unconfirmed byte of large messages. With it, a publisher can still send 250 MB a
     * second.
     */
    private static final long NANOS_PER_UNCONFIRMED_BYTE = 4;

    /**
     * Messages of at least this size may be held back longer, because they take longer to pass through a consumer's
     * socket.
     */
    private static final int LARGE_BYTES = 256 << 10;

    private static final long MAX_LARGE_HOLD_NANOS = MILLISECONDS.toNanos(100);

    /** In the moving average, the newest sample has the weight {@code 1 / SMOOTHING}. */
    private static final int SMOOTHING = 4;

    private final Loop loop;
    private final List<WriteBehindLog> watched = new ArrayList<>();
    private volatile long maxBytes;
    private long heldBytes;
    private long diskNanos;
    private long writtenAt;

    /** @param memoryBytes the loop's share of the memory for messages */
    public WriteBehind(Loop loop, long memoryBytes) {
        this.loop = loop;
        this.maxBytes = Math.max(MIN_BYTES, Math.min(MAX_BYTES, memoryBytes / MEMORY_DIVISOR));
    }

    /** Turns write-behind off. Any thread may call it. */
    public void disable() {
        maxBytes = 0;
    }

    long now() {
        return loop.nanoTime();
    }

    /**
     * The longest average time from publish to acknowledgement for which delaying a write is worthwhile. It is longer
     * if the publisher allows many unconfirmed messages, since late confirms then slow it down less.
     */
    long patienceNanos(int unconfirmed, int bytes) {
        long each = Math.max(NANOS_PER_UNCONFIRMED, bytes * NANOS_PER_UNCONFIRMED_BYTE);
        return Math.min(maxHoldNanos(bytes) / 2, 2 * diskNanos + unconfirmed * each);
    }

    /**
     * The longest time for which the write of a message of this size is delayed. If the message is still in its queue
     * after that, the queue's consumers count as stalled.
     */
    static long maxHoldNanos(int bytes) {
        return bytes < LARGE_BYTES ? MAX_HOLD_NANOS : MAX_LARGE_HOLD_NANOS;
    }

    /**
     * Whether this many more bytes may be held back. If so, they count until they are {@linkplain #release released}.
     */
    boolean reserve(int bytes, long now) {
        boolean may = heldBytes + bytes <= maxBytes && now - writtenAt < DISK_SAMPLE_NANOS;
        if (may) {
            heldBytes += bytes;
        }
        return may;
    }

    void release(int bytes) {
        heldBytes -= bytes;
    }

    /** Notes that a write has started whose duration is measured, to estimate the disk's speed. */
    void writing(long now) {
        writtenAt = now;
    }

    /** Records how long the timed write took to become durable. */
    void written(long nanos) {
        diskNanos += (Math.min(nanos, MAX_HOLD_NANOS) - diskNanos) / SMOOTHING;
    }

    /** Calls a log's {@linkplain WriteBehindLog#tick tick} regularly until it holds no message. */
    void watch(WriteBehindLog log) {
        if (watched.isEmpty()) {
            loop.schedule(this::tick, TICK_MILLIS);
        }
        watched.add(log);
    }

    private void tick() {
        long now = now();
        watched.removeIf(log -> !log.tick(now));
        if (!watched.isEmpty()) {
            loop.schedule(this::tick, TICK_MILLIS);
        }
    }
}
