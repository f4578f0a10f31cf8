package io.jumpmq.transport.shovel;

import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.flow.MemoryBudget;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The memory for the messages that a node's shovels hold for their connections. Any thread may use it.
 *
 * <p>Half of the limit is divided equally among the open accounts. An account may exceed its share only while less
 * than half of the limit is used, so a stalled shovel cannot take the memory of the others. The last message that is
 * admitted may cross a bound, so that a message of any size can pass.
 *
 * <p>The {@link MemoryBudget} counts these bytes as unsettled deliveries, which raise no alarm. An alarm would block
 * the destinations that must accept the messages before their memory is released.
 */
public final class ShovelMemory {
    /** A larger share makes a shovel no faster. */
    private static final long MAX_SHARE_BYTES = 16 << 20;

    private final MemoryBudget budget;
    private final long limitBytes;

    // This object's lock guards these fields, and those of the accounts.
    private final Set<Account> waiting = new LinkedHashSet<>();
    private long usedBytes;
    private int accounts;

    /**
     * The size of the message for which each shovel was waiting when its source closed. The shovel waits for that
     * memory before it consumes again, because each further delivery would count towards the source's delivery limit.
     */
    private final Map<Shovel, Long> unmetNeeds = new WeakHashMap<>();

    public ShovelMemory(MemoryBudget budget) {
        this.budget = budget;
        this.limitBytes = budget.connections().limitBytes();
    }

    synchronized Account open(Shovel shovel) {
        accounts++;
        return new Account(shovel);
    }

    /** Reserves memory for the accounts that wait, as far as there is any, and returns their callbacks. */
    private List<Runnable> serveWaiting() {
        if (waiting.isEmpty()) {
            return List.of();
        }
        List<Runnable> served = new ArrayList<>();
        waiting.removeIf(account -> account.serve(served));
        return served;
    }

    /** The memory of one end of a shovel. */
    final class Account {
        private final Shovel shovel;

        /** Includes {@link #reservedBytes}. */
        private long heldBytes;

        private long reservedBytes;
        private long neededBytes;
        private @Nullable Runnable onReserved;
        private boolean isClosed;

        private Account(Shovel shovel) {
            this.shovel = shovel;
        }

        long shareBytes() {
            synchronized (ShovelMemory.this) {
                return Math.min(MAX_SHARE_BYTES, limitBytes / 2 / Math.max(1, accounts));
            }
        }

        /** What the shovel's previous source was still waiting to {@link #reserve}; 0 if it was not waiting. */
        long unmetNeedBytes() {
            synchronized (ShovelMemory.this) {
                return unmetNeeds.getOrDefault(shovel, 0L);
            }
        }

        /** Counts a message and returns true, if there is memory for it. It uses up the reservation. */
        boolean tryTake(long bytes) {
            long surplus;
            synchronized (ShovelMemory.this) {
                if (isClosed || (bytes > reservedBytes && !hasRoom(bytes))) {
                    return false;
                }
                surplus = reservedBytes;
                reservedBytes = 0;
                add(bytes);
            }
            release(surplus);
            return true;
        }

        /** Counts a message that is in memory already. */
        void take(long bytes) {
            synchronized (ShovelMemory.this) {
                add(bytes);
            }
        }

        private boolean hasRoom(long bytes) {
            long otherBytes = usedBytes - reservedBytes;
            long ownBytes = heldBytes - reservedBytes;
            boolean isWithinShare = ownBytes + bytes <= shareBytes();
            return otherBytes <= limitBytes / 2 || (isWithinShare && (ownBytes == 0 || otherBytes <= limitBytes));
        }

        private void add(long bytes) {
            if (!isClosed) {
                heldBytes += bytes;
                usedBytes += bytes;
                budget.add(0, bytes);
            }
        }

        void release(long bytes) {
            if (bytes == 0) {
                return;
            }
            List<Runnable> served;
            synchronized (ShovelMemory.this) {
                add(-bytes);
                served = serveWaiting();
            }
            served.forEach(Runnable::run);
        }

        /**
         * Reserves memory for the next message, in the order of the requests.
         *
         * @param reserved runs once the memory is reserved, on any thread
         */
        void reserve(long bytes, Runnable reserved) {
            List<Runnable> served;
            synchronized (ShovelMemory.this) {
                if (isClosed) {
                    return;
                }
                neededBytes = bytes;
                onReserved = reserved;
                unmetNeeds.put(shovel, bytes);
                waiting.add(this);
                served = serveWaiting();
            }
            served.forEach(Runnable::run);
        }

        private boolean serve(List<Runnable> served) {
            if (onReserved == null || !hasRoom(neededBytes)) {
                return false;
            }
            add(neededBytes - reservedBytes);
            reservedBytes = neededBytes;
            unmetNeeds.remove(shovel);
            served.add(onReserved);
            onReserved = null;
            return true;
        }

        /** Releases the memory that was reserved for a message which has not come. */
        void cancelReservation() {
            long bytes;
            synchronized (ShovelMemory.this) {
                bytes = reservedBytes;
                reservedBytes = 0;
            }
            release(bytes);
        }

        /** Releases all of the account's memory. Later calls have no effect. */
        void close() {
            List<Runnable> served;
            synchronized (ShovelMemory.this) {
                if (isClosed) {
                    return;
                }
                add(-heldBytes);
                isClosed = true;
                accounts--;
                waiting.remove(this);
                served = serveWaiting();
            }
            served.forEach(Runnable::run);
        }
    }
}
