package io.jumpmq.broker.flow;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The memory for all connections' buffers: partial frames and messages, open transactions and unwritten output. It is
 * part of the {@link MemoryBudget} with a limit of its own, so that partial messages cannot raise the memory alarm.
 *
 * <p>Above three eighths of the limit, connections with large buffers take turns: only one, the leader, reads or writes.
 * It may use the other five eighths, so it can finish its message, and waiting connections cannot deadlock. A connection
 * that makes no progress meanwhile has {@linkplain Share#stalls stalled}, and is closed.
 *
 * <p>Connections report their usage after each read, so each loop may exceed the limit by one read. A connection that
 * grows beyond the limit is closed too.
 */
public final class ConnectionMemory {
    /** Usage is reported in steps of this size, so that most reads update no shared counter. */
    private static final long STEP_BYTES = 4 << 10;

    /** A connection that buffers no more than this never waits. */
    private static final long NEXT_TO_NOTHING = 16 << 10;

    /** The lowest threshold for a large buffer: at least two reads. */
    private static final long MIN_LITTLE = 256 << 10;

    /** The bytes per second that count as progress under memory pressure. */
    private static final long MIN_PER_SECOND = 256 << 10;

    /** A connection has stalled after this many seconds without progress. */
    public static final int PATIENCE_SECONDS = 3;

    private final long limitBytes;
    private final long shortBytes;
    private final long littleBytes;
    private final MemoryBudget all;
    private final AtomicLong heldBytes = new AtomicLong();
    private final Signal releases = new Signal();
    private final AtomicLong allParkedBytes = new AtomicLong();
    private final AtomicReference<@Nullable Share> leader = new AtomicReference<>();

    ConnectionMemory(long limitBytes, MemoryBudget all) {
        this.limitBytes = limitBytes;
        this.shortBytes = limitBytes / 8 * 3;
        this.littleBytes = Math.max(MIN_LITTLE, limitBytes / 64);
        this.all = all;
    }

    /** Opens the account of a new connection. */
    public Share open() {
        return new Share();
    }

    /** The limit for all connections together. */
    public long limitBytes() {
        return limitBytes;
    }

    /** The limit for one connection. */
    public long maxBytes() {
        return limitBytes - shortBytes;
    }

    /** The reported usage of all connections. Any thread. */
    public long heldBytes() {
        return heldBytes.get();
    }

    /** Whether this many more bytes would stay far below the threshold of memory pressure. Any thread. */
    public boolean hasToSpare(long bytes) {
        return heldBytes.get() + bytes <= shortBytes / 4;
    }

    /** Whether there is memory for more {@linkplain Share#park parked} messages: up to half the limit. Any thread. */
    public boolean mayPark() {
        return allParkedBytes.get() <= limitBytes / 2;
    }

    /** Fires when {@link Share#mayTake} may have become true for a connection that waits. */
    public Signal releases() {
        return releases;
    }

    private boolean isShort() {
        return heldBytes.get() > shortBytes;
    }

    /** What one connection holds. On its loop. */
    public final class Share {
        private long bytes;
        private long toldBytes;
        private long movedBytes;
        private long parkedBytes;
        private int stalledSeconds;
        private boolean waited;

        private Share() {}

        public long bytes() {
            return bytes;
        }

        /** Whether the connection must take turns under memory pressure. */
        public boolean isLarge() {
            return bytes > littleBytes;
        }

        /** Reports the current usage. */
        public void hold(long newBytes) {
            movedBytes += Math.abs(newBytes - bytes);
            bytes = newBytes;
            long change = newBytes - toldBytes;
            if (change >= STEP_BYTES || change <= -STEP_BYTES || (newBytes == 0 && change != 0)) {
                toldBytes = newBytes;
                long held = heldBytes.addAndGet(change);
                all.add(change);
                if (change < 0 && (waited || held <= shortBytes || held - change + littleBytes > limitBytes)) {
                    releases.fire();
                }
            }
            if (!isLarge()) {
                stopLeading();
            }
        }

        /**
         * It now holds so much of messages that wait for an alarm to end. These are counted apart: against the watermark they
         * would prolong the alarm, and against the limit they would starve the consumers that can end it.
         */
        public void park(long newBytes) {
            boolean wasFull = !mayPark();
            allParkedBytes.addAndGet(newBytes - parkedBytes);
            parkedBytes = newBytes;
            if (wasFull && mayPark()) {
                all.alarmChanges().fire();
            }
        }

        /** Reads first, because even a failed compare-and-set takes the cache line from the other cores. */
        private void stopLeading() {
            if (leader.get() == this) {
                leader.set(null);
                releases.fire();
            }
        }

        /** Whether the connection may buffer this many more bytes. If not, it waits for {@link #releases}. */
        public boolean mayTake(long more) {
            boolean may = mayTakeNow(more);
            waited |= !may;
            return may;
        }

        private boolean mayTakeNow(long more) {
            long after = heldBytes.get() + more;
            if (after <= shortBytes || bytes + more <= NEXT_TO_NOTHING) {
                return true;
            }
            if (bytes + more <= littleBytes) {
                return after <= limitBytes;
            }
            return leader.get() == this || leader.compareAndSet(null, this);
        }

        /** Whether the total exceeds the limit, and this connection contributes to it. */
        public boolean isBeyond() {
            return heldBytes.get() > limitBytes && bytes > NEXT_TO_NOTHING;
        }

        /** Called every second: whether a large buffer makes no progress under memory pressure, by fault of the client. */
        public boolean stalls() {
            boolean getsOn = !isShort() || !isLarge() || waited || movedBytes >= MIN_PER_SECOND;
            stalledSeconds = getsOn ? 0 : stalledSeconds + 1;
            movedBytes = 0;
            waited = false;
            return stalledSeconds >= PATIENCE_SECONDS;
        }

        /** The connection waits for credit or an alarm, so it gives up its turn and does not count as stalled. */
        public void excuse() {
            waited = true;
            stopLeading();
        }
    }
}
