package io.jumpmq.app;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives back to the machine what the start, or a burst, has left. Java's heap shrinks only when all of it is collected, for which there
 * is no reason when little happens any more; and the C library keeps what Java's compilers have freed. Clients wait for as long as it
 * takes, so it is done once, in a lull, and not at all while much is in use.
 */
final class MemoryRelease {
    private static final long LOOK_SECONDS = 10;

    /** Little happens when there were so many times fewer collections since the last look than at most, or hardly any. */
    private static final long LULL = 8;

    /** By how much the heap has to have grown to be worth it. */
    private static final long GROWN_BYTES = 16 << 20;

    /** It takes about a millisecond for each MiB in use. */
    private static final long MAX_USED_BYTES = 256L << 20;

    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";
    private static final String FREE_PERCENT_AT_REST = "20";

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private long collections;
    private long most;
    private long settledBytes;

    /** Looks now and then, as long as the process lives. */
    static void start() {
        Thread thread = new Thread(new MemoryRelease()::run, "jumpmq-memory");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                TimeUnit.SECONDS.sleep(LOOK_SECONDS);
                MemoryUsage heap = heap();
                if (isDue(countCollections(), heap.getCommitted()) && heap.getUsed() <= MAX_USED_BYTES) {
                    shrinkHeap();
                    trimNativeHeap();
                    settled(heap().getCommitted());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Under load the heap has room to spare, which saves collections; now it keeps little. */
    private static void shrinkHeap() {
        HotSpotDiagnosticMXBean options = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        String min = options.getVMOption(MIN_FREE).getValue();
        String max = options.getVMOption(MAX_FREE).getValue();
        options.setVMOption(MIN_FREE, "0");
        options.setVMOption(MAX_FREE, FREE_PERCENT_AT_REST);
        System.gc();
        options.setVMOption(MAX_FREE, max);
        options.setVMOption(MIN_FREE, min);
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
            LOG.debug("This Java cannot trim its native heap", e);
        }
    }

    private static MemoryUsage heap() {
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    }

    private static long countCollections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    /**
     * Whether it is time to shrink the heap.
     *
     * @param total how many collections there have been since the start
     * @param heapBytes what the heap takes now
     */
    boolean isDue(long total, long heapBytes) {
        long recent = total - collections;
        collections = total;
        most = Math.max(most, recent);
        return heapBytes >= settledBytes + GROWN_BYTES && recent <= Math.max(1, most / LULL);
    }

    /** The heap takes so much now that it has shrunk. */
    void settled(long heapBytes) {
        settledBytes = heapBytes;
        most = 0;
    }
}
