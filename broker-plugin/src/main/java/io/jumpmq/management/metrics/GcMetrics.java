package io.jumpmq.management.metrics;

import com.sun.management.GcInfo;
import com.sun.management.ThreadMXBean;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.BaseUnits;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Garbage collection metrics under Micrometer's names, read from the JVM only during a scrape. Micrometer's own binder
 * subscribes to a notification for every collection, which costs up to half as much as a short collection itself.
 *
 * <p>Without notifications, the cause of a pause is unknown, the latest pause is reported as the maximum, and the
 * allocation and promotion counters are lower bounds.
 */
final class GcMetrics implements MeterBinder {
    private static final Set<String> MAJOR_COLLECTORS = Set.of("MarkSweepCompact", "PS MarkSweep", "G1 Old Generation");

    private Map<Long, Long> allocatedByThread = Map.of();
    private long allocatedBytes;
    private long oldGenerationBytes;
    private long promotedBytes;

    @Override
    public void bindTo(MeterRegistry registry) {
        ManagementFactory.getGarbageCollectorMXBeans().forEach(collector -> bind(collector, registry));
        // This gauge also keeps this object from being garbage-collected: Micrometer holds a gauge's supplier by a
        // strong reference, but a counter's object only by a weak one.
        Gauge.builder("jvm.gc.live.data.size", this::liveBytes)
                .description("Size of the old generation after its latest collection")
                .baseUnit(BaseUnits.BYTES)
                .register(registry);
        Gauge.builder("jvm.gc.max.data.size", this::maxBytes)
                .description("Maximum size of the old generation")
                .baseUnit(BaseUnits.BYTES)
                .register(registry);
        FunctionCounter.builder("jvm.gc.memory.allocated", this, GcMetrics::allocatedBytes)
                .description("Heap memory that threads have allocated")
                .baseUnit(BaseUnits.BYTES)
                .register(registry);
        FunctionCounter.builder("jvm.gc.memory.promoted", this, GcMetrics::promotedBytes)
                .description("Growth of the old generation between scrapes")
                .baseUnit(BaseUnits.BYTES)
                .register(registry);
    }

    private static void bind(GarbageCollectorMXBean collector, MeterRegistry registry) {
        String name = collector.getName();
        timer("jvm.gc.collection", collector)
                .description("Time spent collecting garbage")
                .tag("gc", name)
                .register(registry);
        if (name.endsWith(" Cycles")) {
            return; // ZGC and Shenandoah report their concurrent phases here, and their pauses as another collector.
        }
        String action = MAJOR_COLLECTORS.contains(name) ? "end of major GC" : "end of minor GC";
        Tags tags = Tags.of("gc", name, "action", action, "cause", "unknown");
        timer("jvm.gc.pause", collector)
                .description("Time spent in garbage collection pauses")
                .tags(tags)
                .register(registry);
        Gauge.builder("jvm.gc.pause.seconds.max", () -> latestPauseSeconds(collector))
                .description("Duration of the latest garbage collection pause")
                .tags(tags)
                .register(registry);
    }

    private static FunctionTimer.Builder<GarbageCollectorMXBean> timer(String name, GarbageCollectorMXBean collector) {
        return FunctionTimer.builder(
                name,
                collector,
                GarbageCollectorMXBean::getCollectionCount,
                GarbageCollectorMXBean::getCollectionTime,
                TimeUnit.MILLISECONDS);
    }

    private static double latestPauseSeconds(GarbageCollectorMXBean collector) {
        GcInfo latest = collector instanceof com.sun.management.GarbageCollectorMXBean detailed
                ? detailed.getLastGcInfo()
                : null;
        return latest == null ? 0 : latest.getDuration() / 1000.0;
    }

    /**
     * The memory pool of the old generation; null if there is none. It is the heap pool that supports a usage
     * threshold.
     */
    private static @Nullable MemoryPoolMXBean oldGeneration() {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
                .reduce((young, old) -> old)
                .orElse(null);
    }

    private long liveBytes() {
        MemoryPoolMXBean pool = oldGeneration();
        MemoryUsage collected = pool == null ? null : pool.getCollectionUsage();
        return collected == null ? 0 : collected.getUsed();
    }

    private long maxBytes() {
        MemoryPoolMXBean pool = oldGeneration();
        return pool == null ? Runtime.getRuntime().maxMemory() : pool.getUsage().getMax();
    }

    /**
     * The bytes that all threads have allocated so far. It adds up each thread's growth since the last call, so that
     * the counter does not fall when a thread ends.
     */
    private synchronized long allocatedBytes() {
        if (ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads
                && threads.isThreadAllocatedMemorySupported()) {
            long[] ids = threads.getAllThreadIds();
            long[] bytes = threads.getThreadAllocatedBytes(ids);
            Map<Long, Long> now = new HashMap<>();
            for (int i = 0; i < ids.length; i++) {
                now.put(ids[i], bytes[i]);
                allocatedBytes += Math.max(0, bytes[i] - allocatedByThread.getOrDefault(ids[i], 0L));
            }
            allocatedByThread = now;
        }
        return allocatedBytes;
    }

    private synchronized long promotedBytes() {
        MemoryPoolMXBean pool = oldGeneration();
        long used = pool == null ? 0 : pool.getUsage().getUsed();
        promotedBytes += Math.max(0, used - oldGenerationBytes);
        oldGenerationBytes = used;
        return promotedBytes;
    }
}
