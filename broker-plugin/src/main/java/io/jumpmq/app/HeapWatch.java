package io.jumpmq.app;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.heap.Census;
import io.jumpmq.broker.heap.HeapEstimate;
import io.jumpmq.broker.heap.HeapEstimate.Sample;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.heap.HeapLevel;
import io.jumpmq.management.api.problems.HeapProblem;
import io.jumpmq.management.node.Node;
import io.jumpmq.watch.GuardedTimer;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the JVM's heap for a node's {@link HeapGuard}, and has the heap collected when {@link HeapEstimate} asks for a
 * measurement. Only a broker that has its JVM to itself runs one.
 */
final class HeapWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.alarm");

    private static final long LOOK_MILLIS = 1_000;

    /** The watch also looks whenever new objects have taken about this share of the heap. */
    private static final int LOOKS_PER_HEAP = 400;

    private static final List<GarbageCollectorMXBean> COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans();
    private static final List<MemoryPoolMXBean> POOLS = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();

    private final Node node;
    private final HeapGuard guard;
    private final MemoryBudget messages;
    private final long heapBytes = UsableHeap.bytes();
    private final HeapEstimate estimate = new HeapEstimate(heapBytes, nowMillis());
    private final GuardedTimer timer = new GuardedTimer("jumpmq-heap");

    private Census census;
    private long censusMillis;
    private long collections;

    // The values of HeapGuard.createdBytes at three events.
    private long createdAtCensus;
    private long createdAtLook;
    private long createdAtCollection;

    /** The value of {@link HeapGuard#extraBytes} at the census. */
    private long extraAtCensus;

    private HeapWatch(Node node) {
        this.node = node;
        this.guard = node.broker().heap();
        this.messages = node.memory();
        this.census = guard.census();
    }

    /** Starts the watch. It returns when the guard knows the state of the heap, so call it before clients can connect. */
    static HeapWatch start(Node node) {
        HeapWatch watch = new HeapWatch(node);
        watch.begin();
        return watch;
    }

    private void begin() {
        createdAtLook = guard.createdBytes();
        createdAtCollection = createdAtLook;
        count();
        if (Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory() >= HeapLevel.HIGH.bytes(heapBytes)) {
            estimate.measuredAtStart(measure());
        }
        look();
        timer.repeat(this::look, LOOK_MILLIS);
    }

    private void look() {
        Sample now = sample();
        HeapLevel before = guard.usage().level();
        if (estimate.isDue(now)) {
            guard.limitGrowth(
                    createdAtLook + estimate.growthUntil(HeapLevel.FULL, now),
                    createdAtLook + estimate.growthUntil(HeapLevel.EXHAUSTED, now));
            now = measure();
            estimate.measured(now);
        }
        HeapGuard.Usage usage = estimate.usage(now);
        guard.report(usage);
        if (!before.isAtLeast(usage.level())) {
            HeapProblem problem = new HeapProblem(node, vhost -> true);
            LOG.warn("{} {}", problem.cause(), problem.advice());
        } else if (before != usage.level() && !usage.level().isAtLeast(HeapLevel.FULL)) {
            LOG.info(
                    "Objects take {} of the heap's {} MiB, and the node accepts new ones",
                    usage.objectBytes() >> 20,
                    heapBytes >> 20);
        }
        guard.whenCreated(createdAtLook + heapBytes / LOOKS_PER_HEAP, () -> timer.runSoon(this::look));
    }

    private Sample sample() {
        long collected = COLLECTORS.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
        if (collected != collections) {
            collections = collected;
            createdAtCollection = createdAtLook;
        }
        createdAtLook = guard.createdBytes();
        // Counting visits every exchange, and in a cluster every queue, so an idle node with a roomy heap omits it.
        boolean mayHaveChanged = createdAtLook != createdAtCensus || guard.roomBytes() != Long.MAX_VALUE;
        long retainedBytes = retainedBytes();
        boolean matters = retainedBytes + census.failoverBytes() > heapBytes / 4
                || createdAtLook - createdAtCensus > heapBytes / 100;
        if (mayHaveChanged && matters && nowMillis() - censusMillis >= LOOK_MILLIS) {
            count();
        }
        return sampleOf(retainedBytes - messages.pageableBytes() + createdAtLook - createdAtCollection);
    }

    private Sample sampleOf(long objectBytes) {
        long extraBytes = guard.extraBytes();
        long uncountedBytes = guard.createdBytes() - createdAtCensus - (extraBytes - extraAtCensus);
        return new Sample(
                nowMillis(), objectBytes, census.failoverBytes(), census.typicalBytes() + uncountedBytes, extraBytes);
    }

    private void count() {
        createdAtCensus = guard.createdBytes();
        extraAtCensus = guard.extraBytes();
        census = guard.census();
        censusMillis = nowMillis();
    }

    private Sample measure() {
        long messageBytes = messages.pageableBytes();
        MemoryRelease.collectAll();
        long objectBytes = retainedBytes() - Math.max(messageBytes, messages.pageableBytes());
        count();
        createdAtLook = createdAtCensus;
        createdAtCollection = createdAtCensus;
        LOG.debug("Measured the heap: objects take {} MiB", objectBytes >> 20);
        return sampleOf(objectBytes);
    }

    /** What the heap held after the last collection: the old generation, and what has stayed in the young one. */
    private static long retainedBytes() {
        long bytes = 0;
        for (MemoryPoolMXBean pool : POOLS) {
            // Only the pools of the old generation have a usage threshold.
            MemoryUsage usage = pool.isUsageThresholdSupported() ? pool.getUsage() : pool.getCollectionUsage();
            bytes += usage == null ? 0 : usage.getUsed();
        }
        return bytes;
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void close() {
        timer.stop();
    }
}
