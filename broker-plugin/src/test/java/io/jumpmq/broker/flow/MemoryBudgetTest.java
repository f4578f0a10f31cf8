package io.jumpmq.broker.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    private final MemoryBudget large = new MemoryBudget(4096 * MIB, 0, () -> {});

    @Test
    void queuesPageOutBeyondAFixedSizeHoweverMuchMemoryThereIs() {
        large.add(64 * MIB);
        assertEquals(32 * MIB, large.keepBytes());
        large.add(1);
        assertEquals(256 << 10, large.keepBytes());
        large.add(-1);
        assertEquals(32 * MIB, large.keepBytes());
    }

    @Test
    void ofLittleMemoryHalfIsForMessagesAtHand() {
        MemoryBudget small = new MemoryBudget(40 * MIB, 0, () -> {});
        small.add(20 * MIB);
        assertEquals(10 * MIB, small.keepBytes());
        small.add(1);
        assertEquals(256 << 10, small.keepBytes());
    }

    @Test
    void queuesAreThrottledTheSoonerTheMoreAllHold() {
        assertEquals(4 * MIB, large.throttleBytes());
        large.add(3 * MIB);
        assertEquals(MIB, large.throttleBytes());
        large.add(1000 * MIB);
        assertEquals(64 << 10, large.throttleBytes());
    }
}
