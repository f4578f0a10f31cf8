package io.jumpmq.broker.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Parked keys take at most four fifths of the budget, and make no other queue page out. */
class KeyMemoryTest {
    private static final long LIMIT = 200 << 20;

    private final MemoryBudget budget = new MemoryBudget(LIMIT, 1 << 20, () -> {});

    private void hold(long bytes) {
        budget.keys().add(bytes);
        budget.add(bytes);
    }

    @Test
    void keysStopBelowTheAlarmButASmallQueueStillParks() {
        hold(LIMIT * 8 / 10 - 1);
        assertThat(budget.keys().hasRoom(LIMIT / 2)).isTrue();

        budget.resizeIds(0, 1);

        assertThat(budget.keys().hasRoom(LIMIT / 2)).isFalse();
        assertThat(budget.keys().hasRoom(1 << 20)).isTrue();
        assertThat(budget.isSpent()).isFalse();
    }

    @Test
    void aHigherWatermarkGivesMoreAndALowerOneNoLess() {
        hold(LIMIT * 8 / 10);

        budget.limit(2 * LIMIT);
        budget.limit(0);

        assertThat(budget.keys().hasRoom(LIMIT)).isTrue();
    }

    @Test
    void queuesKeepTheirMessagesInMemoryBesideManyKeys() {
        long before = budget.keepBytes();

        hold(LIMIT * 7 / 10);

        assertThat(budget.keepBytes()).isEqualTo(before);
    }
}
