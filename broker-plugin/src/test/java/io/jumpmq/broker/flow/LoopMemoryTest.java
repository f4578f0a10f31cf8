package io.jumpmq.broker.flow;

import static io.jumpmq.broker.flow.LoopMemory.STEP_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LoopMemoryTest {
    private final MemoryBudget budget = new MemoryBudget(1 << 20, 1 << 20, () -> {});
    private final LoopMemory loop = new LoopMemory(budget);

    @Test
    void smallChangesReachTheBudgetTogether() {
        loop.add(STEP_BYTES - 2, 0);
        loop.add(0, 1);
        assertThat(budget.heldBytes()).isZero();

        loop.add(1, 0);
        assertThat(budget.heldBytes()).isEqualTo(STEP_BYTES);
    }

    @Test
    void theBudgetLearnsThatNothingIsLeft() {
        assertThat(loop.reserve(100, 0, () -> {})).isTrue();
        loop.add(10, -100);
        assertThat(budget.heldBytes()).isEqualTo(100);

        loop.add(-10, 0);
        assertThat(budget.heldBytes()).isZero();
    }

    @Test
    void aSmallReleaseEndsAnAlarm() {
        budget.limit(STEP_BYTES / 2);
        loop.add(STEP_BYTES, 0);
        assertThat(budget.isSpent()).isTrue();

        loop.add(16 - STEP_BYTES, 0);
        assertThat(budget.isSpent()).isFalse();
    }
}
