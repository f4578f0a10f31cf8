package io.jumpmq.app;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.jumpmq.watch.GuardedTimer;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns to the operating system the memory that is left over from startup or from a burst of load. The JVM does not
 * do that by itself: its heap shrinks only after a garbage collection of the whole heap, which a quiet node never
 * needs, and the C library keeps the memory that the JIT compilers have freed. This class checks the heap periodically,
 * and starts such a collection during a <i>lull</i> (a period with few collections) or a <i>standstill</i> (almost no
 * allocation between two checks). A collection that would pause the node is skipped while much of the heap is in use.
 *
 * <p>The G1 collector lets garbage fill half of its large initial heap before it collects the old generation, and
 * the serial collector of JDK 25 lets it fill the whole heap. This class therefore also starts a collection, under any load,
 * whenever the old generation has doubled.
 */
final class MemoryRelease {
    private static final long LOOK_MILLIS = 500;

    /** The number of heap checks in a period. Collections are counted per period, to detect lulls. */
    static final int LOOKS_PER_PERIOD = 20;

    /**
     * Defines a lull: a period whose number of garbage collections is at most one, or at most the peak divided by this
     * number. The peak is the highest number of collections in any period since the heap last shrank.
     */
    private static final long LULL = 8;

    /**
     * Once a lull has lasted this many periods, the heap is shrunk even without a standstill. In a shorter lull it is
     * shrunk only at a standstill, when the pause delays no client.
     */
    private static final int LONG_LULL = 4;

    /** How much the heap must have grown to make a release worthwhile. */
    private static final long GROWN_BYTES = 16 << 20;

    /** A backlog counts as gone once messages use this much less memory than at their peak. It is most of what one queue keeps. */
    private static final long DRAINED_BYTES = 6 << 20;

    /** The least growth of the old generation that is worth a collection. */
    private static final long PROMOTED_BYTES = 48 << 20;

    /**
     * The time between heap checks during {@link #compact}. It exceeds one second, because G1 may take that long to
     * notice that periodic collections were enabled.
     */
    private static final long COMPACTION_LOOK_MILLIS = 1_500;

    /** How often {@link #compact} checks for new messages, whose clients would otherwise wait in one pause after another. */
    private static final long LOAD_LOOK_MILLIS = 50;

    /**
     * The least change that {@link #compact} takes seriously: a decrease of the old generation as progress, and an
     * increase of it, or of the memory that messages use, as new load.
     */
    private static final long NOTABLE_BYTES = 2 << 20;

    /**
     * A node counts as idle only after this many consecutive checks at a standstill. One is not enough, because G1
     * reports its usage in whole regions, so slow allocation may not show.
     */
    static final int IDLE_LOOKS = 6;

    /** The node is at a standstill if it allocates less than this between two checks. */
    private static final long STILL_BYTES = 512 << 10;

    /**
     * The most heap that may be in use for a stop-the-world collection, which takes about a millisecond for each MiB.
     */
    private static final long MAX_USED_BYTES = 256L << 20;

    private static final List<GarbageCollectorMXBean> COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans();
    private static final List<MemoryPoolMXBean> OLD_GENERATION = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
            .toList();
    private static final String PERIODIC_MILLIS = "G1PeriodicGCInterval";
    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";
    private static final String FREE_PERCENT_AT_REST = "20";

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /** What an explicit collection does to the node. */
    enum Collector {
        /** G1 lets the node keep running. */
        CONCURRENT,
        /** The serial collector stops it, as its own collections of the whole heap do. */
        SERIAL,
        /** Any other may stop it, although it would not by itself. */
        OTHER
    }

    private final Collector collector;
    private Heap last = new Heap(0, 0, 0, 0, 0);
    private long settledBytes;
    private long settledOldBytes;
    private long mostUsedBytes;
    private long mostHeldBytes;

    /** The smallest size of the old generation since the last explicit collection, which estimates what is live. */
    private long leastOldBytes;

    private int stillLooks;
    private int looks;
    private int lulls;
    private long periodBegan;
    private long most;

    /**
     * The heap at one check.
     *
     * @param collections the number of collections since the start
     * @param oldBytes the used size of the old generation
     * @param bytes the committed size of the heap
     * @param heldBytes the memory that messages use
     */
    record Heap(long collections, long usedBytes, long oldBytes, long bytes, long heldBytes) {
        static Heap now(LongSupplier heldBytes) {
            MemoryUsage usage = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
            long collections = 0;
            for (GarbageCollectorMXBean collector : COLLECTORS) {
                collections += collector.getCollectionCount();
            }
            long oldBytes = 0;
            for (MemoryPoolMXBean pool : OLD_GENERATION) {
                oldBytes += pool.getUsage().getUsed();
            }
            return new Heap(collections, usage.getUsed(), oldBytes, usage.getCommitted(), heldBytes.getAsLong());
        }
    }

    /** Creates the logic that decides when to collect. */
    MemoryRelease(Collector collector) {
        this.collector = collector;
    }

    private boolean isConcurrent() {
        return collector == Collector.CONCURRENT;
    }

    /** Starts a thread that checks the heap periodically until the process exits. */
    static void start(LongSupplier heldBytes) {
        GuardedTimer timer = new GuardedTimer("jumpmq-memory");
        // On the timer's thread, because reading the JVM's options would delay the start.
        timer.runSoon(() -> {
            MemoryRelease release = new MemoryRelease(ownCollector());
            timer.repeat(() -> release.look(heldBytes), LOOK_MILLIS);
        });
    }

    private static Collector ownCollector() {
        if (areOn("DisableExplicitGC")) {
            return Collector.OTHER;
        } else if (collectsConcurrently()) {
            return Collector.CONCURRENT;
        }
        return areOn("UseSerialGC") ? Collector.SERIAL : Collector.OTHER;
    }

    /** Whether the node keeps running during {@link #collectAll}. */
    private static boolean collectsConcurrently() {
        return areOn("UseG1GC", "ExplicitGCInvokesConcurrent", "G1PeriodicGCInvokesConcurrent");
    }

    private static boolean areOn(String... names) {
        return Stream.of(names).allMatch(name -> Boolean.parseBoolean(option(name)));
    }

    /** The value of one of the JVM's options. */
    static String option(String name) {
        return options().getVMOption(name).getValue();
    }

    private static HotSpotDiagnosticMXBean options() {
        return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    }

    private void look(LongSupplier heldBytes) {
        try {
            Heap heap = Heap.now(heldBytes);
            if (isDue(heap)) {
                boolean isCompact = shrinkHeap(heldBytes);
                command("systemTrimNativeHeap");
                settled(Heap.now(heldBytes));
                if (!isCompact) {
                    settledOldBytes = 0; // So that it is tried again when the node is idle.
                }
            } else if (hasDoubled(heap)) {
                // Collect without shrinking. The node may be busy, so a smaller heap would grow again at once, and
                // the young generation would move to memory pages that were not resident before.
                collect(option(MIN_FREE), "100");
                collected(Heap.now(heldBytes));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Shrinks the heap, but leaves a little free space. With none, the next clients would wait for another collection
     * of the whole heap. Returns false if new load has interrupted the compaction.
     */
    private boolean shrinkHeap(LongSupplier heldBytes) throws InterruptedException {
        collect(FREE_PERCENT_AT_REST, FREE_PERCENT_AT_REST);
        if (!isConcurrent() || Heap.now(heldBytes).oldBytes < PROMOTED_BYTES) {
            return true;
        }
        if (!compact(heldBytes)) {
            return false;
        }
        collect(FREE_PERCENT_AT_REST, FREE_PERCENT_AT_REST);
        return true;
    }

    /**
     * Collects the whole heap without shrinking it, and returns when the old generation holds little but live objects. G1
     * does that without a long pause, and may leave garbage in regions that are nearly full. Any thread may call it.
     */
    static synchronized void collectAll() {
        if (areOn("DisableExplicitGC")) {
            command("gcRun"); // That option does not apply to this command.
        } else {
            collect(option(MIN_FREE), "100");
        }
        if (collectsConcurrently()) {
            try {
                compact(() -> 0);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Compacts G1's old generation. A concurrent collection frees only the regions without live objects. G1 compacts
     * the others during later young collections, which an idle node never has, so this method enables periodic
     * collections for as long as they free memory. Returns false if new load has arrived instead.
     */
    private static synchronized boolean compact(LongSupplier heldBytes) throws InterruptedException {
        String interval = option(PERIODIC_MILLIS);
        options().setVMOption(PERIODIC_MILLIS, "20");
        boolean isQuiet;
        long freed;
        do {
            long before = Heap.now(heldBytes).oldBytes;
            isQuiet = staysQuiet(heldBytes, COMPACTION_LOOK_MILLIS);
            freed = before - Heap.now(heldBytes).oldBytes;
        } while (isQuiet && freed >= NOTABLE_BYTES);
        options().setVMOption(PERIODIC_MILLIS, interval);
        return isQuiet && freed > -NOTABLE_BYTES;
    }

    /** Waits for this long and returns true, or returns false as soon as messages use notably more memory. */
    static boolean staysQuiet(LongSupplier heldBytes, long millis) throws InterruptedException {
        long leastBytes = heldBytes.getAsLong();
        for (long waited = 0; waited < millis; waited += LOAD_LOOK_MILLIS) {
            Thread.sleep(LOAD_LOOK_MILLIS);
            long bytes = heldBytes.getAsLong();
            if (bytes - leastBytes >= NOTABLE_BYTES) {
                return false;
            }
            leastBytes = Math.min(leastBytes, bytes);
        }
        return true;
    }

    /** Collects the whole heap, and resizes it so that its free part is within these bounds. */
    private static synchronized void collect(String minFreePercent, String maxFreePercent) {
        String min = option(MIN_FREE);
        String max = option(MAX_FREE);
        keepFree(minFreePercent, maxFreePercent);
        System.gc();
        keepFree(min, max);
    }

    private static void keepFree(String minPercent, String maxPercent) {
        options().setVMOption(MIN_FREE, "0"); // Lower the minimum first: it may not exceed the maximum.
        options().setVMOption(MAX_FREE, maxPercent);
        options().setVMOption(MIN_FREE, minPercent);
    }

    /** Runs one of the JVM's diagnostic commands. */
    private static void command(String name) {
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"), name, null, null);
        } catch (JMException e) {
            LOG.debug("This JVM cannot run the command {}", name, e);
        }
    }

    /**
     * Whether it is time to shrink the heap. That needs a standstill or a long lull, and one of three reasons: the heap
     * has grown and a lull has followed, a backlog has drained, or the node is idle and G1's old generation has grown a
     * lot.
     */
    boolean isDue(Heap heap) {
        countLulls(heap.collections);
        boolean isStill = heap.collections == last.collections && heap.usedBytes - last.usedBytes < STILL_BYTES;
        last = heap;
        stillLooks = isStill ? Math.min(stillLooks + 1, IDLE_LOOKS) : 0;
        // Track the peak usage too, because G1 also commits memory that it never touches, which uses no physical
        // memory.
        mostUsedBytes = Math.max(mostUsedBytes, heap.usedBytes);
        boolean hasGrown = heap.bytes >= settledBytes + GROWN_BYTES && mostUsedBytes >= settledBytes && lulls > 0;
        boolean hasPromoted = isConcurrent()
                && stillLooks == IDLE_LOOKS
                && heap.oldBytes >= settledOldBytes + settledOldBytes / 4 + PROMOTED_BYTES;
        mostHeldBytes = Math.max(mostHeldBytes, heap.heldBytes);
        boolean hasDrained = mostHeldBytes - heap.heldBytes >= DRAINED_BYTES;
        boolean isShortPause = isConcurrent() || heap.usedBytes <= MAX_USED_BYTES;
        return (hasGrown || hasPromoted || hasDrained) && (isStill || lulls >= LONG_LULL) && isShortPause;
    }

    /** Whether the old generation needs a collection, although the node may be busy. */
    boolean hasDoubled(Heap heap) {
        leastOldBytes = Math.min(leastOldBytes, heap.oldBytes);
        boolean isShortPause = isConcurrent() || (collector == Collector.SERIAL && 2 * leastOldBytes <= MAX_USED_BYTES);
        return isShortPause && heap.oldBytes >= 2 * leastOldBytes + PROMOTED_BYTES;
    }

    /** Records the heap's state after an explicit collection. */
    void collected(Heap heap) {
        leastOldBytes = heap.oldBytes;
    }

    private void countLulls(long collections) {
        long recent = collections - periodBegan;
        most = Math.max(most, recent);
        if (recent > Math.max(1, most / LULL)) {
            lulls = -1; // The current period is not a lull.
        }
        if (++looks == LOOKS_PER_PERIOD) {
            looks = 0;
            periodBegan = collections;
            lulls++;
        }
    }

    /** Resets the measurements after the heap has shrunk. */
    void settled(Heap heap) {
        collected(heap);
        settledBytes = heap.bytes;
        settledOldBytes = heap.oldBytes;
        mostUsedBytes = 0;
        mostHeldBytes = heap.heldBytes;
        periodBegan = heap.collections;
        looks = 0;
        lulls = 0;
        most = 0;
    }
}
