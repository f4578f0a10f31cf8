package io.jumpmq.broker.flow;

import java.util.concurrent.atomic.AtomicLong;

/**
 * How much memory messages may take: those in queues, and what {@linkplain ConnectionMemory connections} hold of those on
 * their way. Queues tell what they hold in steps, so that a message costs no shared counter. Some of it is for messages at hand:
 * when that is used up, queues that can page messages out do. Beyond the limit publishers wait, until a tenth of it is free again.
 */
public final class MemoryBudget {
    /** What a queue keeps at hand when memory gets short. */
    private static final long SOME_BYTES = 256 << 10;

    /** What is at hand, at most: with more of it nothing is faster, but the heap is larger by several times as much. */
    private static final long MAX_AT_HAND_BYTES = 64 << 20;

    /** A queue with less than this ready is not behind. */
    private static final long MIN_THROTTLE_BYTES = 64 << 10;

    private volatile long limitBytes;
    private final Runnable onSpent;
    private final ConnectionMemory connections;
    private final AtomicLong heldBytes = new AtomicLong();
    private volatile boolean spent;
    private volatile long keepBytes;

    /**
     * A budget of so many bytes; none at all has all publishers wait.
     *
     * @param connectionBytes how much of it connections may hold
     * @param onSpent called by whichever thread has gone beyond it
     */
    public MemoryBudget(long limitBytes, long connectionBytes, Runnable onSpent) {
        requireNotNegative(limitBytes);
        this.limitBytes = limitBytes;
        this.spent = limitBytes == 0;
        this.onSpent = onSpent;
        this.connections = new ConnectionMemory(connectionBytes, this);
        this.keepBytes = keepBytes(0, limitBytes);
    }

    /** What connections hold of it. */
    public ConnectionMemory connections() {
        return connections;
    }

    private static void requireNotNegative(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("a memory budget cannot be " + bytes + " bytes");
        }
    }

    /** Beyond which publishers wait. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Lets messages take so much from now on; nothing at all has all publishers wait. Any thread. */
    public void limit(long bytes) {
        requireNotNegative(bytes);
        limitBytes = bytes;
        add(0);
    }

    /** Notes that a queue, or a connection, holds so much more, or less if it is negative. Any thread. */
    public void add(long bytes) {
        long held = heldBytes.addAndGet(bytes);
        boolean before = spent;
        long limit = limitBytes;
        boolean now = held > limit || limit == 0 || (before && held >= limit - limit / 10);
        long keep = keepBytes(held, limit);
        if (keep != keepBytes) {
            keepBytes = keep;
        }
        if (now != before) {
            spent = now;
            if (now) {
                onSpent.run();
            }
            add(0); // Another thread may have added meanwhile, and seen nothing to change.
        }
    }

    /** Beyond which queues page out. */
    private long atHandBytes() {
        return Math.min(limitBytes / 2, MAX_AT_HAND_BYTES);
    }

    /**
     * With how much ready a queue should have its publishers go slower, if its consumers are fast: as much as is left of a sixteenth of
     * what may be at hand. So many queues share what one alone may have, and none of them gets long. Any thread.
     */
    public long throttleBytes() {
        return Math.max(MIN_THROTTLE_BYTES, atHandBytes() / 16 - heldBytes.get());
    }

    /** How much one queue should hold at most, if it can page out. Any thread. */
    public long keepBytes() {
        return keepBytes;
    }

    private long keepBytes(long held, long limit) {
        if (limit == 0) {
            // Publishers are stopped so that queues drain, which they should not do a message at a time.
            return SOME_BYTES;
        }
        return held > atHandBytes() ? Math.min(SOME_BYTES, limit / 8) : atHandBytes() / 2;
    }

    /** Whether publishers have to wait. Any thread. */
    public boolean isSpent() {
        return spent;
    }

    /** Whether so much is held that nothing should be loaded for consumers who do not acknowledge. Any thread. */
    public boolean isOverdrawn() {
        return heldBytes.get() > limitBytes + connections.limitBytes();
    }

    /** Whether so much is held that no large message should be loaded for anybody. Any thread. */
    public boolean isExhausted() {
        return heldBytes.get() > limitBytes + connections.limitBytes() * 3 / 2;
    }

    /** What queues and connections hold, as far as they have told. Any thread. */
    public long heldBytes() {
        return heldBytes.get();
    }
}
