package io.jumpmq.broker.flow;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory for all connections' buffers. Input and output have separate {@linkplain BufferPool pools}, so deliveries
 * that a client does not read never keep the broker from reading that client's input. All sizes follow from one
 * {@linkplain #limitBytes base limit}:
 *
 * <ul>
 * <li>Input is partial frames, partial messages and open transactions. All connections together may use 9/4 of the
 *     limit for it while the node is below its watermark, and 3/8 of the limit otherwise. Once 3/8 is in use, a
 *     connection may take more only if as much stays free as it would then hold, up to a quarter of the limit. So large
 *     uploads, however slow, leave room for smaller ones.
 * <li>Output that is not yet written to the sockets may take the whole limit, in addition to the input.
 * <li>Complete messages that wait for an alarm to end (<i>parked</i> messages, unrelated to parked keys) may take half
 *     of the limit, and those of closed connections another half.
 * </ul>
 *
 * <p>Both pools count towards the {@link MemoryBudget}, but at most as three quarters of the memory that the budget has
 * left after deduplication ids. Otherwise buffers alone could keep the memory alarm on, and open transactions could
 * then never be committed.
 */
public final class ConnectionMemory {
    private static final int INPUT_STALL_SECONDS = 10;

    /**
     * The output timeout is longer than the input timeout, because a consumer with a blocking socket does not read
     * while it works.
     */
    private static final int OUTPUT_STALL_SECONDS = 30;

    private final long limitBytes;
    private final MemoryBudget all;
    private final IdMemory ids;
    private final Signal releases = new Signal();
    private final BufferPool input;
    private final BufferPool output;
    private final AtomicLong countedBytes = new AtomicLong();
    private final AtomicLong parkedBytes = new AtomicLong();
    private final AtomicLong orphanBytes = new AtomicLong();
    private final AtomicLong orphans = new AtomicLong();

    ConnectionMemory(long limitBytes, MemoryBudget all, IdMemory ids) {
        this.limitBytes = Math.min(limitBytes, Long.MAX_VALUE / 8);
        this.all = all;
        this.ids = ids;
        this.input = pool(new Input(), 2 * this.limitBytes, INPUT_STALL_SECONDS);
        this.output = pool(new Output(), this.limitBytes, OUTPUT_STALL_SECONDS);
    }

    private BufferPool pool(BufferPool.Owner owner, long sharedBytes, int stallSeconds) {
        return new BufferPool(
                owner, sharedBytes + limitBytes / 2, sharedBytes + limitBytes / 4 * 3, stallSeconds, releases);
    }

    public BufferPool input() {
        return input;
    }

    public BufferPool output() {
        return output;
    }

    /** The base limit, by default an eighth of the heap. */
    public long limitBytes() {
        return limitBytes;
    }

    /** The shared memory of both pools together. */
    public long sharedBytes() {
        return limitBytes / 4 * 9 + limitBytes;
    }

    /**
     * The limit for one connection's input: five eighths of the base limit, or more if the largest message needs it.
     */
    public long maxBytes() {
        return Math.max(limitBytes - limitBytes / 8 * 3, all.messageBytes());
    }

    /** The reported usage of all connections. Any thread. */
    public long heldBytes() {
        return input.heldBytes() + output.heldBytes();
    }

    /** Fires when {@link BufferPool.Account#mayTake} may have become true for a connection that waits. */
    public Signal releases() {
        return releases;
    }

    /** Updates the amount of buffer memory that is counted in the {@link MemoryBudget}. Any thread may call it. */
    private void recount() {
        long bytes;
        do {
            bytes = bytesToCount();
            long change = bytes - countedBytes.getAndSet(bytes);
            if (change != 0) {
                all.add(change);
            }
        } while (bytes != bytesToCount()); // Repeat if another thread changed it meanwhile.
    }

    private long bytesToCount() {
        return Math.min(heldBytes(), Math.max(0, all.limitBytes() - ids.heldBytes()) / 4 * 3);
    }

    /** Whether there is memory for more {@linkplain #park parked} messages. Any thread. */
    public boolean mayPark() {
        return parkedBytes.get() <= limitBytes / 2;
    }

    /**
     * Whether a connection that an alarm has blocked may read {@code more} bytes, in addition to the {@code ownBytes}
     * of undecoded input that it has {@linkplain #park parked}. Afterwards as much must stay free as the connection
     * would then hold. Undecoded input may fill only half of the memory for parked messages; otherwise {@link #mayPark}
     * could stay false, and the input would never be decoded. Any thread may call it.
     */
    public boolean mayReadAhead(long ownBytes, long more) {
        long headroom = ownBytes + more;
        return parkedBytes.get() + more + headroom <= limitBytes / 4;
    }

    /**
     * Counts messages that wait for an alarm to end; a negative amount releases them. They do not count towards the
     * budget, where they would prolong the alarm. Any thread.
     */
    public void park(long bytes) {
        long after = parkedBytes.addAndGet(bytes);
        if (after <= limitBytes / 2 && after - bytes > limitBytes / 2) {
            all.alarmChanges().fire();
            releases.fire();
        }
    }

    /**
     * Counts a parked message whose connection has closed, and returns true, if there is memory for it. Such messages
     * have a limit of their own, so that they never make a live connection wait. Any thread may call it.
     */
    public boolean tryAddOrphan(long bytes) {
        if (orphanBytes.addAndGet(bytes) > limitBytes / 2) {
            orphanBytes.addAndGet(-bytes);
            return false;
        }
        orphans.incrementAndGet();
        return true;
    }

    public void removeOrphan(long bytes) {
        orphanBytes.addAndGet(-bytes);
        orphans.decrementAndGet();
    }

    /** How many messages have outlived their connections and still wait. Any thread. */
    public long orphans() {
        return orphans.get();
    }

    private abstract class Direction implements BufferPool.Owner {
        @Override
        public long maxBytes() {
            return ConnectionMemory.this.maxBytes();
        }

        @Override
        public void changed() {
            recount();
        }
    }

    /**
     * The rules for input buffers. Parked messages count against them, because during an alarm a complete message is
     * parked and frees no memory.
     */
    private final class Input extends Direction {
        @Override
        public boolean hasRoom(long usedBytes, long ownBytes, long more) {
            long after = usedBytes + parkedBytes.get() + more;
            if (after <= limitBytes / 8 * 3) {
                return true;
            }
            long headroom = Math.min(ownBytes + more, limitBytes / 4);
            // The headroom is the memory that this connection must leave free in the pool. Twice as much must stay free
            // below the watermark, because the first waiting connection may exceed the pool, and its memory counts
            // towards the watermark too.
            return after + headroom <= limitBytes / 4 * 9 && isBelowWatermark(more + 2 * headroom);
        }

        private boolean isBelowWatermark(long more) {
            long uncountedBytes = heldBytes() - countedBytes.get();
            return all.heldBytes() + uncountedBytes + more <= all.limitBytes();
        }

        @Override
        public boolean admitsLeader() {
            return mayPark();
        }
    }

    private final class Output extends Direction {
        @Override
        public boolean hasRoom(long usedBytes, long ownBytes, long more) {
            return usedBytes + more <= limitBytes;
        }

        @Override
        public boolean admitsLeader() {
            return true;
        }
    }
}
