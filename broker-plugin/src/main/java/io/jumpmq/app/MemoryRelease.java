package io.jumpmq.app;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns to the system the memory that the start or a burst has left. The heap shrinks only after a collection of
 * all of it, which a quiet node never needs, and the C library keeps what the JIT compilers have freed. The collection
 * waits for a lull. If it would stop the node, it is skipped while much of the heap is in use.
 */
final class MemoryRelease {
    private static final long LOOK_MILLIS = 500;

    /** A lull is told over so many looks. */
    static final int LOOKS_PER_PERIOD = 20;

    /** Little happens when there were so many times fewer collections in a period than at most, or hardly any. */
    private static final long LULL = 8;

    /** For so many periods of a lull a standstill is hoped for, in which nobody would have to wait. */
    private static final int LONG_LULL = 4;

    /** By how much the heap has to have grown to be worth it. */
    private static final long GROWN_BYTES = 16 << 20;

    /** When queues hold so much less than they did, a backlog is gone. */
    private static final long DRAINED_BYTES = 24 << 20;

    /** With less allocated between two looks, hardly any client is at work. */
    private static final long STILL_BYTES = 512 << 10;

    /** A collection that stops the node takes about a millisecond for each MiB in use. */
    private static final long MAX_USED_BYTES = 256L << 20;

    private static final List<GarbageCollectorMXBean> COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans();
    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";
    private static final String FREE_PERCENT_AT_REST = "20";

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private final boolean isConcurrent;
    private Heap last = new Heap(0, 0, 0, 0);
    private long settledBytes;
    private long mostHeldBytes;
    private int looks;
    private int lulls;
    private long periodBegan;
    private long most;

    /**
     * The heap at one look.
     *
     * @param collections since the start
     * @param bytes what it takes of the machine's memory
     * @param heldBytes what messages take of it
     */
    record Heap(long collections, long usedBytes, long bytes, long heldBytes) {
        static Heap now(LongSupplier heldBytes) {
            MemoryUsage usage = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
            long collections = 0;
            for (GarbageCollectorMXBean collector : COLLECTORS) {
                collections += collector.getCollectionCount();
            }
            return new Heap(collections, usage.getUsed(), usage.getCommitted(), heldBytes.getAsLong());
        }
    }

    /** @param isConcurrent whether the node keeps running during an explicit collection */
    MemoryRelease(boolean isConcurrent) {
        this.isConcurrent = isConcurrent;
    }

    /** Looks now and then, as long as the process lives. */
    static void start(LongSupplier heldBytes) {
        Thread thread = new Thread(() -> new MemoryRelease(collectsConcurrently()).run(heldBytes), "jumpmq-memory");
        thread.setDaemon(true);
        thread.start();
    }

    private static boolean collectsConcurrently() {
        HotSpotDiagnosticMXBean options = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        return Stream.of("UseG1GC", "ExplicitGCInvokesConcurrent")
                .allMatch(name -> Boolean.parseBoolean(options.getVMOption(name).getValue()));
    }

    private void run(LongSupplier heldBytes) {
        try {
            while (true) {
                Thread.sleep(LOOK_MILLIS);
                if (isDue(Heap.now(heldBytes))) {
                    shrinkHeap();
                    trimNativeHeap();
                    settled(Heap.now(heldBytes));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Under load the heap has room to spare, which saves collections; now it keeps little. With none, the next clients would wait for all of it to be collected again. */
    private static void shrinkHeap() {
        HotSpotDiagnosticMXBean options = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        String min = options.getVMOption(MIN_FREE).getValue();
        String max = options.getVMOption(MAX_FREE).getValue();
        keepFree(options, FREE_PERCENT_AT_REST, FREE_PERCENT_AT_REST);
        System.gc();
        keepFree(options, min, max);
    }

    private static void keepFree(HotSpotDiagnosticMXBean options, String minPercent, String maxPercent) {
        options.setVMOption(MIN_FREE, "0"); // Java lets it be above the other at no time.
        options.setVMOption(MAX_FREE, maxPercent);
        options.setVMOption(MIN_FREE, minPercent);
    }

    private static void trimNativeHeap() {
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "systemTrimNativeHeap",
                            null,
                            null);
        } catch (JMException e) {
            LOG.debug("This JVM cannot trim its native heap", e);
        }
    }

    /** Whether it is time to shrink the heap: in a lull if it has grown, and at the first standstill behind a backlog. */
    boolean isDue(Heap heap) {
        countLulls(heap.collections);
        boolean isStill = heap.collections == last.collections && heap.usedBytes - last.usedBytes < STILL_BYTES;
        last = heap;
        boolean hasGrown = heap.bytes >= settledBytes + GROWN_BYTES && lulls > 0;
        mostHeldBytes = Math.max(mostHeldBytes, heap.heldBytes);
        boolean hasDrained = mostHeldBytes - heap.heldBytes >= DRAINED_BYTES;
        boolean isShortPause = isConcurrent || heap.usedBytes <= MAX_USED_BYTES;
        return (hasGrown || hasDrained) && (isStill || lulls >= LONG_LULL) && isShortPause;
    }

    private void countLulls(long collections) {
        long recent = collections - periodBegan;
        most = Math.max(most, recent);
        if (recent > Math.max(1, most / LULL)) {
            lulls = -1; // This period is none.
        }
        if (++looks == LOOKS_PER_PERIOD) {
            looks = 0;
            periodBegan = collections;
            lulls++;
        }
    }

    /** The heap has shrunk. */
    void settled(Heap heap) {
        settledBytes = heap.bytes;
        mostHeldBytes = heap.heldBytes;
        periodBegan = heap.collections;
        looks = 0;
        lulls = 0;
        most = 0;
    }
}
