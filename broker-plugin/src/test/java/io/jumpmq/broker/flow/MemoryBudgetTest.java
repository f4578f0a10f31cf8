package io.jumpmq.broker.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the thresholds of {@link MemoryBudget}. Its <i>reserve</i> is memory above the watermark that only consumers
 * may use.
 */
class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({"400, 1, 64", "400, 2, 64", "400, 16, 200", "4096, 2, 128", "4096, 16, 512"})
    void thePagingThresholdDependsOnTheCoresAndTheMemoryLimit(long limitMib, int loops, long levelMib) {
        MemoryBudget large = new MemoryBudget(limitMib * MIB, 0, loops, () -> {});
        large.add(levelMib * MIB);
        assertEquals(8 * MIB, large.keepBytes());
        large.add(1);
        assertEquals(256 << 10, large.keepBytes());
        large.add(-1);
        assertEquals(8 * MIB, large.keepBytes());
    }

    @Test
    void withASmallLimitPagingStartsAtHalfOfTheLimit() {
        MemoryBudget small = new MemoryBudget(20 * MIB, 0, () -> {});
        small.add(10 * MIB);
        assertEquals(5 * MIB, small.keepBytes());
        small.add(1);
        assertEquals(256 << 10, small.keepBytes());
    }

    @Test
    void aCallerWhoseReservationWasRefusedIsNotifiedOnceWhenEnoughMemoryIsFree() {
        MemoryBudget budget = new MemoryBudget(40 * MIB, 8 * MIB, () -> {});
        AtomicInteger wakes = new AtomicInteger();
        budget.add(40 * MIB, 8 * MIB);

        assertFalse(budget.reserve(MIB, 20 * MIB, wakes::incrementAndGet));
        budget.add(0, -MIB + 1);
        assertEquals(0, wakes.get());
        budget.add(0, -1);
        budget.add(0, -1);
        assertEquals(1, wakes.get());
        assertTrue(budget.reserve(MIB, 20 * MIB, wakes::incrementAndGet));
        assertEquals(48 * MIB - 1, budget.heldBytes());
    }

    @Test
    void consumersThatDoNotAcknowledgeLeaveAReserveForOtherQueues() {
        MemoryBudget budget = new MemoryBudget(40 * MIB, 8 * MIB, () -> {});
        budget.add(40 * MIB, 8 * MIB);

        assertTrue(budget.reserve(3 * MIB, 3 * MIB, () -> {}), "one large message");
        assertFalse(budget.reserve(3 * MIB, 3 * MIB, () -> {}), "the reserve is used up");
        assertTrue(budget.reserve(MIB, 1000, () -> {}), "small messages are within the allowance");
    }

    @ParameterizedTest
    @ValueSource(longs = {100 << 10, MIB, 5 * MIB, 100 * MIB})
    void loadingPagedOutMessagesStopsBeforeItCausesAMemoryAlarm(long outstandingBytes) {
        MemoryBudget budget = new MemoryBudget(40 * MIB, 8 * MIB, () -> {});
        budget.add(10 * MIB);

        int granted = 0;
        while (granted < 1_000 && budget.reserve(100 << 10, outstandingBytes, () -> {})) {
            granted++;
        }

        assertTrue(granted > 100 && granted < 1_000, granted + " loads");
        assertFalse(budget.isSpent());
    }

    @Test
    void deliveriesReleaseBodiesAboveAThirdOfTheReserveUntilUsageFallsToASixth() {
        MemoryBudget budget = new MemoryBudget(40 * MIB, 8 * MIB, () -> {});
        AtomicInteger shortages = new AtomicInteger();
        budget.deliveryShortages().await(shortages::incrementAndGet);

        budget.add(0, 4 * MIB);
        assertFalse(budget.isShortForDeliveries());
        budget.add(0, 1);
        assertEquals(1, shortages.get());
        budget.add(0, -2 * MIB);
        assertTrue(budget.isShortForDeliveries());
        budget.add(0, -1);
        assertFalse(budget.isShortForDeliveries());
    }
}
