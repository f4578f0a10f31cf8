package io.jumpmq.app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.jumpmq.app.MemoryRelease.Collector;
import io.jumpmq.app.MemoryRelease.Heap;
import java.util.ArrayList;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class MemoryReleaseTest {
    private static final long MIB = 1 << 20;
    private static final long SMALL = 30 * MIB;
    private static final long GROWN = 100 * MIB;

    /**
     * Simulates a heap of this size through consecutive periods, each with the given number of garbage collections.
     * Returns the indexes of the periods in which {@link MemoryRelease} shrinks the heap.
     */
    private static List<Integer> releases(long heapBytes, int... recent) {
        MemoryRelease release = settledAt(SMALL);
        List<Integer> over = new ArrayList<>();
        long total = 0;
        long heap = heapBytes;
        for (int i = 0; i < recent.length; i++) {
            total += recent[i];
            for (int look = 0; look < MemoryRelease.LOOKS_PER_PERIOD; look++) {
                if (release.isDue(
                        new Heap(total, ((long) i * MemoryRelease.LOOKS_PER_PERIOD + look) * MIB, 0, heap, 0))) {
                    heap = SMALL;
                    release.settled(new Heap(total, 0, 0, heap, 0));
                    over.add(i);
                }
            }
        }
        return over;
    }

    private static MemoryRelease settledAt(long heapBytes) {
        MemoryRelease release = new MemoryRelease(Collector.SERIAL);
        release.settled(new Heap(0, 0, 0, heapBytes, 0));
        return release;
    }

    /**
     * The heap was last shrunk while messages were still queued, and has not grown since. It must be shrunk again once
     * they are gone.
     */
    @Test
    void aDrainedBacklogsMemoryIsReleasedOnceAsSoonAsAllocationStops() {
        MemoryRelease release = settledAt(GROWN);
        release.settled(new Heap(0, GROWN, 0, GROWN, 8 * MIB));
        Heap drained = new Heap(1, GROWN, 0, GROWN, 0);
        assertFalse(release.isDue(drained));
        assertTrue(release.isDue(drained));
        release.settled(drained);
        for (int look = 0; look < 3 * MemoryRelease.LOOKS_PER_PERIOD; look++) {
            assertFalse(release.isDue(drained));
        }
    }

    @Test
    void aLargeHeapIsCollectedOnlyIfTheCollectionIsConcurrent() {
        for (boolean isConcurrent : List.of(false, true)) {
            MemoryRelease release = new MemoryRelease(isConcurrent ? Collector.CONCURRENT : Collector.SERIAL);
            release.isDue(new Heap(1, 4096 * MIB, 0, 8192 * MIB, 4000 * MIB));
            assertEquals(isConcurrent, release.isDue(new Heap(1, 4096 * MIB, 0, 8192 * MIB, 0)));
        }
    }

    private static Heap withOld(long collections, long oldMib) {
        return new Heap(collections, oldMib * MIB, oldMib * MIB, 3000 * MIB, 0);
    }

    @Test
    void aBusyNodeCollectsConcurrentlyWhenTheOldGenerationHasDoubled() {
        MemoryRelease release = new MemoryRelease(Collector.CONCURRENT);
        release.collected(withOld(1, 300));
        assertFalse(release.hasDoubled(withOld(2, 600)));
        assertFalse(release.hasDoubled(withOld(3, 100)));
        assertFalse(release.hasDoubled(withOld(4, 240)));
        assertTrue(release.hasDoubled(withOld(5, 250)));
        assertFalse(new MemoryRelease(Collector.OTHER).hasDoubled(withOld(5, 250)));
    }

    @Test
    void theSerialCollectorDoesSoOnlyWhileLittleIsLive() {
        MemoryRelease release = new MemoryRelease(Collector.SERIAL);
        release.collected(withOld(1, 200));
        assertFalse(release.hasDoubled(withOld(2, 500)));
        release.collected(withOld(3, 50));
        assertFalse(release.hasDoubled(withOld(4, 140)));
        assertTrue(release.hasDoubled(withOld(5, 500)));
    }

    @Test
    void theOldGenerationIsCompactedOnceWhenTheNodeIsIdleAfterAnImport() {
        MemoryRelease release = new MemoryRelease(Collector.CONCURRENT);
        for (int look = 0; look < MemoryRelease.IDLE_LOOKS; look++) {
            assertFalse(release.isDue(withOld(50, 400)));
        }
        assertTrue(release.isDue(withOld(50, 400)));

        release.settled(new Heap(50, 160 * MIB, 160 * MIB, 200 * MIB, 0));

        // G1 has committed more memory since the compaction, but does not use it, so no further compaction is due.
        for (int look = 0; look < 6 * MemoryRelease.LOOKS_PER_PERIOD; look++) {
            assertFalse(release.isDue(withOld(50, 170)));
        }
    }

    @Test
    void noMemoryIsReleasedWhileABacklogRemains() {
        MemoryRelease release = settledAt(GROWN);
        for (int burst = 1; burst <= 100; burst++) {
            Heap full = new Heap(32L * burst, GROWN, 0, GROWN, 8 * MIB);
            assertFalse(release.isDue(full));
            assertFalse(release.isDue(full));
        }
    }

    @Test
    void afterABurstWithoutABacklogTheReleaseWaitsForAWholeQuietPeriod() {
        MemoryRelease release = settledAt(SMALL);
        Heap grown = new Heap(100, SMALL, 0, 2 * SMALL, 0);
        for (int look = 1; look < 2 * MemoryRelease.LOOKS_PER_PERIOD; look++) {
            assertFalse(release.isDue(grown));
        }
        assertTrue(release.isDue(grown));
    }

    @Test
    void theHeapShrinksOnceWhenABurstIsOver() {
        assertEquals(List.of(5), releases(GROWN, 100, 90, 2, 0, 0, 1, 0, 0, 0, 0, 0));
    }

    @Test
    void aLowRateOfGarbageCollectionsCountsAsAQuietPeriod() {
        assertEquals(List.of(5), releases(GROWN, 100, 100, 10, 10, 10, 10));
        assertEquals(List.of(4), releases(GROWN, 3, 1, 1, 1, 1));
    }

    @Test
    void nothingShrinksWhileABurstGoesOn() {
        assertEquals(List.of(), releases(GROWN, 100, 40, 60, 100, 50));
    }

    @Test
    void aCompactionEndsAsSoonAsNewMessagesArrive() throws InterruptedException {
        PrimitiveIterator.OfLong heldBytes = LongStream.of(9 * MIB, 0, 2 * MIB).iterator();

        assertFalse(MemoryRelease.staysQuiet(heldBytes::nextLong, Long.MAX_VALUE));
    }

    @Test
    void aCompactionGoesOnBesideAFewMessages() throws InterruptedException {
        PrimitiveIterator.OfLong heldBytes = LongStream.of(9 * MIB, 10 * MIB).iterator();

        assertTrue(MemoryRelease.staysQuiet(heldBytes::nextLong, 1));
    }

    @Test
    void aHeapThatHasHardlyGrownIsNotShrunk() {
        assertEquals(List.of(), releases(SMALL + 15 * MIB, 100, 0, 0, 0, 0, 0));
    }
}
