package io.jumpmq.broker.flow;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The memory for all connections' input buffers, or for all their output buffers. A connection asks before its buffers
 * grow, and waits if it is refused.
 *
 * <ul>
 * <li>While the shared memory lasts, all connections proceed at once.
 * <li>After that, connections wait in FIFO order. The first of them, called the <i>leader</i> here (unrelated to a
 *     queue's leader), may exceed the shared memory until its message is complete, so connections with partial messages
 *     cannot deadlock.
 * <li>Small buffers have a reserve above the shared memory, so large messages do not delay small ones.
 * <li>While connections wait, one that holds memory without making progress has {@linkplain Account#stalls stalled}.
 * <li>Buffers can also grow without permission, for example by a socket read just before a refusal. That growth has a
 *     {@linkplain Account#isBeyondLimit hard limit}.
 * </ul>
 */
public final class BufferPool {
    /** A connection that transfers less than this in {@link #stallSeconds} makes no progress. */
    public static final long MIN_PROGRESS_BYTES = 64 << 10;

    /** Usage is reported in steps of this size, so that most reads update no shared counter. */
    private static final long STEP_BYTES = 4 << 10;

    /** A connection may always buffer this much. */
    private static final long FREE_BYTES = 16 << 10;

    /** Buffers up to this size may use the reserve. */
    private static final long SMALL_BYTES = 256 << 10;

    /**
     * The rules that differ between the input and the output pool, and the pool's connection to the node's memory
     * budget. Any thread may call it.
     */
    interface Owner {
        /**
         * Whether the shared memory has room for {@code more}. Of the {@code usedBytes}, the asking connection holds
         * {@code ownBytes}.
         */
        boolean hasRoom(long usedBytes, long ownBytes, long more);

        /** Whether the first waiting connection may now become the one that is allowed to exceed the shared memory. */
        boolean admitsLeader();

        /** The most that one message may take. */
        long maxBytes();

        /** Called when {@link #heldBytes} has changed, and every second while it is not 0. */
        void changed();
    }

    private final Owner owner;
    private final long smallLimitBytes;
    private final long hardLimitBytes;
    private final int stallSeconds;
    private final AtomicLong heldBytes = new AtomicLong();
    private final Signal releases;

    /**
     * The accounts that were refused memory, in the order of their requests. The first is the leader. Guarded by
     * itself.
     */
    private final Set<Account> line = new LinkedHashSet<>();

    private volatile @Nullable Account leader;
    private volatile boolean hasWaiters;

    /**
     * Creates a pool. The memory of the leader (the first waiting connection) counts towards neither limit.
     *
     * @param smallLimitBytes the pool's total usage up to which small buffers may grow
     * @param hardLimitBytes the pool's total usage above which buffers must not grow without permission
     */
    BufferPool(Owner owner, long smallLimitBytes, long hardLimitBytes, int stallSeconds, Signal releases) {
        this.owner = owner;
        this.smallLimitBytes = smallLimitBytes;
        this.hardLimitBytes = hardLimitBytes;
        this.stallSeconds = stallSeconds;
        this.releases = releases;
    }

    /** Opens the account of a new connection. */
    public Account open() {
        return new Account();
    }

    /** The reported usage of all connections. Any thread. */
    public long heldBytes() {
        return heldBytes.get();
    }

    public long hardLimitBytes() {
        return hardLimitBytes;
    }

    /** A connection has stalled after this many seconds without progress. */
    public int stallSeconds() {
        return stallSeconds;
    }

    private void setInLine(Account account, boolean isInLine) {
        boolean hasNewLeader;
        synchronized (line) {
            if (isInLine) {
                line.add(account);
            } else {
                line.remove(account);
            }
            Account first = line.isEmpty() ? null : line.iterator().next();
            hasNewLeader = first != leader;
            leader = first;
            hasWaiters = line.size() > 1;
        }
        if (hasNewLeader) {
            releases.fire();
        }
    }

    /** The buffer memory of one connection. Only that connection's loop uses it. */
    public final class Account {
        private long bytes;

        /** This account's part of {@link #heldBytes}. Other loops read it while this account is the leader. */
        private volatile long reportedBytes;

        /** The usage that the last answer of {@link #mayTake} allows. */
        private long grantedBytes;

        /** The size of the refused request for which this account waits; 0 while it does not wait. */
        private long refusedBytes;

        /** Whether it has been allowed to exceed the shared memory as the leader. */
        private boolean isLeading;

        private long progressBytes;
        private int idleSeconds;

        // Whether it has asked for memory since the last call of stalls().
        private boolean hasAsked;
        private boolean isExcused;

        private Account() {}

        public long bytes() {
            return bytes;
        }

        /** Reports the current usage. */
        public void hold(long newBytes) {
            bytes = newBytes;
            long change = newBytes - reportedBytes;
            if (Math.abs(change) < STEP_BYTES && (newBytes != 0 || change == 0)) {
                return;
            }
            reportedBytes = newBytes;
            heldBytes.addAndGet(change);
            owner.changed();
            if (change < 0) {
                onReleased(-change);
            }
        }

        private void onReleased(long releasedBytes) {
            grantedBytes = Math.min(grantedBytes, bytes);
            if (isLeading && (bytes <= SMALL_BYTES || hasRoom(0))) {
                leaveLine();
            }
            if (releasedBytes > SMALL_BYTES) {
                releases.fire(); // Smaller releases wake no one: waiting connections retry every second.
            }
        }

        /**
         * Whether the connection may buffer this many more bytes. If not, it must ask again when memory is released,
         * and once a second.
         */
        public boolean mayTake(long more) {
            boolean may = bytes + more <= FREE_BYTES || hasRoom(more);
            if (!may) {
                may = joinLine(more);
            } else if (refusedBytes > 0 && more >= refusedBytes && !isLeading) {
                leaveLine();
            }
            grantedBytes = may ? bytes + more : Math.min(grantedBytes, bytes);
            return may;
        }

        /** Whether the connection could hold this much in all, and leave half of the memory to those that need it. */
        public boolean canSpare(long wantedBytes) {
            return usedByOthers() + wantedBytes <= smallLimitBytes / 2;
        }

        private boolean hasRoom(long more) {
            long used = usedByOthers() + bytes;
            return bytes + more <= SMALL_BYTES ? used + more <= smallLimitBytes : owner.hasRoom(used, bytes, more);
        }

        /** What the other connections hold, apart from the leader. */
        private long usedByOthers() {
            Account first = leader;
            return heldBytes.get() - reportedBytes - (first == null || first == this ? 0 : first.reportedBytes);
        }

        /**
         * Adds this account to the waiting ones. Returns whether it is the first of them, and may exceed the shared
         * memory.
         */
        private boolean joinLine(long more) {
            hasAsked = true;
            if (refusedBytes == 0) {
                setInLine(this, true);
            }
            refusedBytes = Math.max(1, more);
            isLeading = leader == this && (isLeading || owner.admitsLeader());
            return isLeading;
        }

        private void leaveLine() {
            if (refusedBytes > 0) {
                refusedBytes = 0;
                isLeading = false;
                setInLine(this, false);
            }
        }

        /** Whether the buffers have grown beyond what {@link #mayTake} has allowed. */
        public boolean exceedsGrant() {
            return bytes > grantedBytes + FREE_BYTES;
        }

        /** Whether the buffers have grown without permission, and the pool has no memory left for that. */
        public boolean isBeyondLimit() {
            if (!exceedsGrant() || heldBytes.get() <= hardLimitBytes) {
                return false;
            }
            // A consumer's output may legitimately hold two messages: the one that it is reading, and the next. So the
            // limit is three.
            return bytes > 3 * owner.maxBytes() || (!isLeading && usedByOthers() > hardLimitBytes);
        }

        /** The client has sent, or read, this many bytes. */
        public void progressed(long transferredBytes) {
            progressBytes += transferredBytes;
        }

        /**
         * Keeps the current second from counting towards a stall. Call it when the client makes no progress because the
         * broker itself makes it wait.
         */
        public void excuse() {
            isExcused = true;
        }

        /**
         * Called every second: whether the connection holds memory that others wait for, and has made no progress for
         * too long.
         */
        public boolean stalls() {
            if (reportedBytes > 0) {
                owner.changed();
            }
            if (!hasAsked && (!isLeading || bytes <= FREE_BYTES || (isExcused && bytes <= SMALL_BYTES))) {
                leaveLine();
            }
            if (isExcused || progressBytes >= MIN_PROGRESS_BYTES || !delaysOthers()) {
                progressBytes = 0;
                idleSeconds = 0;
            } else {
                idleSeconds++;
            }
            hasAsked = false;
            isExcused = false;
            return idleSeconds >= stallSeconds;
        }

        private boolean delaysOthers() {
            return hasWaiters
                    && bytes > FREE_BYTES
                    && (isLeading || bytes > SMALL_BYTES || !hasRoom(SMALL_BYTES - bytes));
        }

        /** Releases all memory of this account, because the connection has ended or has dropped its buffers. */
        public void release() {
            hold(0);
            leaveLine();
        }
    }
}
