package io.jumpmq.broker.flow;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that messages may take, in queues and in {@linkplain ConnectionMemory connections}. Queues report their
 * usage through a {@link LoopMemory}, so that a single message updates no shared counter. Above a paging threshold,
 * queues page messages out. Above the limit (the watermark), publishers wait until a tenth of it is free again.
 *
 * <p>Consumers have a <i>reserve</i> in addition to the limit. It is for unsettled deliveries and for <i>loads</i>,
 * which read paged-out messages back. These count against the limit only as far as they exceed the reserve. Once a
 * third of the reserve is used, queues {@linkplain #isShortForDeliveries drop the bodies of unsettled deliveries from
 * memory}. Loads {@linkplain #reserve are refused} well before the limit is reached, so consumers never block
 * publishers.
 */
public final class MemoryBudget {
    /** The bytes of messages that a queue keeps in memory when memory is short. */
    private static final long SOME_BYTES = 256 << 10;

    /** The most that one queue keeps in memory. More makes it no faster, and the collector has to copy it. */
    private static final long QUEUE_BYTES = 8 << 20;

    /** The paging threshold leaves room for four such queues on each event loop. */
    private static final long LOOP_BYTES = 4 * QUEUE_BYTES;

    /** The paging threshold is at least the limit divided by this, however few event loops there are. */
    private static final int RESIDENT_DIVISOR = 32;

    /**
     * A queue that has less than this in unsettled deliveries and loads may still load messages when other queues are
     * refused, until a further quarter of the limit is used. So other queues' consumers cannot starve its own.
     */
    private static final long ALLOWANCE_BYTES = 1 << 20;

    /** A queue with fewer bytes than this in unsettled deliveries and loads can always load messages. */
    private static final long GUARANTEED_BYTES = 64 << 10;

    /** The loads that wait, with the free bytes that each needs. Guarded by itself. */
    private final Map<Runnable, Long> waiters = new LinkedHashMap<>();

    private volatile long smallestNeed = Long.MAX_VALUE;
    private volatile long limitBytes;
    private volatile long reserveBytes;

    // The limit and the reserve as they are set, and the room that may lower them. The last two are guarded by this.
    private final long fullReserveBytes;
    private long fullLimitBytes;
    private long roomBytes = Long.MAX_VALUE;

    private final long messageBytes;
    private final int loops;
    private final Runnable onSpent;
    private final Signal alarmChanges = new Signal();
    private final ConnectionMemory connections;
    private final IdMemory ids = new IdMemory();
    private final KeyMemory keys = new KeyMemory(ids);
    private final Signal deliveryShortages = new Signal();

    // The usage in two parts: unsettled deliveries and loads, and everything else.
    private final AtomicLong deliveryBytes = new AtomicLong();
    private final AtomicLong otherBytes = new AtomicLong();

    private volatile boolean isShortForDeliveries;
    private volatile boolean spent;
    private volatile long keepBytes;

    /** Creates a budget for a node with one event loop. */
    public MemoryBudget(long limitBytes, long connectionBytes, Runnable onSpent) {
        this(limitBytes, connectionBytes, 1, onSpent);
    }

    /**
     * Creates a budget with {@code messageBytes} 0, so that a connection is not guaranteed enough memory for the
     * largest message.
     */
    public MemoryBudget(long limitBytes, long connectionBytes, int loops, Runnable onSpent) {
        this(limitBytes, connectionBytes, 0, loops, onSpent);
    }

    /**
     * Creates a budget. A limit of 0 blocks all publishers.
     *
     * @param connectionBytes the base limit of {@link ConnectionMemory}
     * @param messageBytes what one connection may always hold, so that the largest message fits
     * @param onSpent called on the thread whose usage exceeds the limit
     */
    public MemoryBudget(long limitBytes, long connectionBytes, long messageBytes, int loops, Runnable onSpent) {
        requireNotNegative(limitBytes);
        this.fullReserveBytes = Math.min(connectionBytes, Long.MAX_VALUE / 8) / 2 * 3;
        this.reserveBytes = fullReserveBytes;
        this.fullLimitBytes = limitBytes;
        this.messageBytes = messageBytes;
        this.loops = loops;
        this.limitBytes = limitBytes;
        this.spent = limitBytes == 0;
        this.onSpent = onSpent;
        this.connections = new ConnectionMemory(connectionBytes, this, ids);
        this.keepBytes = keepBytes(0, limitBytes);
        ids.follow(limitBytes);
        keys.follow(limitBytes);
    }

    /** The part of the budget that connections hold. */
    public ConnectionMemory connections() {
        return connections;
    }

    /** The part of the budget that parked keys hold. */
    public KeyMemory keys() {
        return keys;
    }

    /** How many bytes one connection may always hold, so that the largest message fits. */
    long messageBytes() {
        return messageBytes;
    }

    private static void requireNotNegative(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("a memory budget cannot be " + bytes + " bytes");
        }
    }

    /** Fires when {@link #isSpent} changes. The node's other alarms fire it too. */
    public Signal alarmChanges() {
        return alarmChanges;
    }

    /** The limit above which publishers are blocked. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Sets the limit, from any thread. A limit of 0 blocks all publishers. */
    public void limit(long bytes) {
        requireNotNegative(bytes);
        synchronized (this) {
            fullLimitBytes = bytes;
            fitIntoRoom();
        }
        ids.follow(bytes);
        keys.follow(bytes);
        add(0);
    }

    /**
     * Lowers the limit and the consumers' reserve, as far as needed for the {@link #pageableBytes} to fit into the part of the
     * heap that other objects leave. {@link Long#MAX_VALUE} restores both. Any thread may call it.
     */
    public void confine(long bytes) {
        synchronized (this) {
            if (bytes == Long.MAX_VALUE && roomBytes == bytes) {
                return;
            }
            roomBytes = bytes;
            fitIntoRoom();
        }
        add(0, 0);
    }

    private void fitIntoRoom() {
        reserveBytes = Math.min(fullReserveBytes, roomBytes / 3);
        limitBytes = roomBytes == Long.MAX_VALUE
                ? fullLimitBytes
                : Math.min(fullLimitBytes, unpageableBytes() / 9 * 10 + roomBytes - reserveBytes);
    }

    /** Adds to the memory that queues and connections hold, from any thread. A negative amount releases memory. */
    public void add(long bytes) {
        long held = otherBytes.addAndGet(bytes) + Math.max(0, deliveryBytes.get() - reserveBytes);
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
            alarmChanges.fire();
            add(0); // Check again: another thread may have added bytes meanwhile and seen the old alarm state.
        }
        if (smallestNeed != Long.MAX_VALUE && smallestNeed <= freeBytes()) {
            wake();
        }
    }

    /** As {@link #add(long)}, for a queue whose unsettled deliveries and loads have changed too. */
    public void add(long bytes, long forDeliveries) {
        // Subtract first, so that bytes moving between the counters never count twice.
        otherBytes.addAndGet(Math.min(0, bytes));
        long delivered = deliveryBytes.addAndGet(forDeliveries);
        boolean wasShort = isShortForDeliveries;
        boolean isShort = delivered > reserveBytes / (wasShort ? 6 : 3);
        if (isShort != wasShort) {
            isShortForDeliveries = isShort;
            if (isShort) {
                deliveryShortages.fire();
            }
        }
        add(Math.max(0, bytes));
    }

    /** Whether queues must release the bodies of their unsettled deliveries. Any thread. */
    public boolean isShortForDeliveries() {
        return isShortForDeliveries;
    }

    /** Fires when {@link #isShortForDeliveries} becomes true. */
    public Signal deliveryShortages() {
        return deliveryShortages;
    }

    /**
     * Reserves memory for loading paged-out messages; {@link #add(long, long)} releases it. Any thread may call it. A
     * queue gets memory only if as much stays free as the queue already holds, up to a third of the consumers' reserve.
     * So consumers that do not acknowledge cannot take all of the reserve.
     *
     * @param outstandingBytes the memory that the queue holds and cannot page out
     * @param waiter if the reservation is refused, called once, on any thread, when it may succeed
     */
    public boolean reserve(long bytes, long outstandingBytes, Runnable waiter) {
        long need = outstandingBytes < ALLOWANCE_BYTES
                ? bytes - limitBytes / 4
                : bytes + Math.min(outstandingBytes - bytes, reserveBytes / 3);
        if (outstandingBytes < GUARANTEED_BYTES || need <= freeBytes()) {
            if (bytes > 0) {
                add(0, bytes);
            }
            return true;
        }
        synchronized (waiters) {
            waiters.put(waiter, need);
            smallestNeed = Math.min(smallestNeed, need);
        }
        if (!isShortForDeliveries && deliveryBytes.get() > reserveBytes / 6) {
            isShortForDeliveries = true;
            deliveryShortages.fire();
        }
        add(0); // Another thread may have released memory meanwhile.
        return false;
    }

    /**
     * Records a new size of a queue's deduplication ids, and returns how many bytes they may take. Any thread may call
     * it.
     */
    public long resizeIds(long fromBytes, long toBytes) {
        long allowedBytes = ids.resize(fromBytes, toBytes);
        add(toBytes - fromBytes);
        return allowedBytes;
    }

    /** Withdraws a waiter of {@link #reserve}. */
    public void cancel(Runnable waiter) {
        synchronized (waiters) {
            waiters.remove(waiter);
        }
    }

    private void wake() {
        List<Runnable> woken = new ArrayList<>();
        synchronized (waiters) {
            smallestNeed = Long.MIN_VALUE; // While this is set, a thread that releases memory calls wake() too.
            long free = freeBytes();
            waiters.entrySet().removeIf(waiter -> waiter.getValue() <= free && woken.add(waiter.getKey()));
            smallestNeed = waiters.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
        }
        woken.forEach(Runnable::run);
    }

    /**
     * The memory that is still available for unsettled deliveries and loads. They may use the consumers' reserve, and
     * whatever is unused of the first half of the limit.
     */
    private long freeBytes() {
        long unused = Math.max(0, limitBytes / 2 - otherBytes.get());
        return reserveBytes + unused - deliveryBytes.get();
    }

    /** The threshold above which queues page out. Deduplication ids and parked keys do not count towards it. */
    private long atHandBytes() {
        long available = Math.max(0, limitBytes - unpageableBytes());
        long wanted = Math.max(Math.max(2, loops) * LOOP_BYTES, available / RESIDENT_DIVISOR);
        return Math.min(available / 2, wanted);
    }

    private long unpageableBytes() {
        return ids.heldBytes() + keys.heldBytes();
    }

    /** How much one queue should hold at most, if it can page out. Any thread. */
    public long keepBytes() {
        return keepBytes;
    }

    private long keepBytes(long held, long limit) {
        if (limit == 0) {
            // Operators set a limit of 0 to block publishers while consumers empty the queues. That would be slow with
            // only one message in memory at a time.
            return SOME_BYTES;
        }
        long atHand = atHandBytes();
        return held - unpageableBytes() > atHand ? Math.min(SOME_BYTES, limit / 8) : Math.min(atHand / 2, QUEUE_BYTES);
    }

    /** Whether publishers have to wait. Any thread. */
    public boolean isSpent() {
        return spent;
    }

    /** The {@link #heldBytes} without the deduplication ids and parked keys, which never leave the heap. Any thread. */
    public long pageableBytes() {
        return Math.max(0, heldBytes() - unpageableBytes());
    }

    /** The memory that queues and connections have reported. Any thread may read it. */
    public long heldBytes() {
        return otherBytes.get() + deliveryBytes.get();
    }
}
