package io.jumpmq.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class HandOversTest {
    private static final long MILLI = 1_000_000;
    private static final long END = 10_000 * MILLI;

    private final HandOvers handOvers = new HandOvers();

    @Test
    void aPauseRunsFromTheOldWorkersLastDeliveryToTheNewWorkersFirst() {
        handOvers.deliver("a", "old", 0, 10 * MILLI);
        handOvers.deliver("a", "old", 0, 100 * MILLI);
        handOvers.settle("a", "old", 200 * MILLI);
        handOvers.settle("a", "old", 400 * MILLI);
        handOvers.deliver("a", "new", 0, 405 * MILLI);
        handOvers.deliver("a", "new", 0, 900 * MILLI);

        assertThat(handOvers.figures(END)).isEqualTo(figures(1, 305, 300, 5));
    }

    @Test
    void aShortPauseCanExceedItsPrefetchedWorkTheMost() {
        handOver("long", 0, 500, 510);
        handOver("short", 0, 20, 170);

        assertThat(handOvers.figures(END)).isEqualTo(figures(2, 510, 500, 150));
    }

    @Test
    void anEmptyQueueIsNotPaused() {
        handOvers.deliver("a", "old", 0, 0);
        handOvers.settle("a", "old", 20 * MILLI);
        handOvers.deliver("a", "new", 3_000 * MILLI, 3_004 * MILLI);

        assertThat(handOvers.figures(END)).isEqualTo(figures(1, 4, 0, 4));
    }

    @Test
    void theTakeoverOfAStoppedWorkersQueueIsNoHandOver() {
        handOvers.deliver("a", "old", 0, 0);
        handOvers.stop("old");
        handOvers.deliver("a", "new", 0, 10 * MILLI);
        handOvers.deliver("a", "old", 0, 11 * MILLI);

        assertThat(handOvers.figures(END)).isEqualTo(Map.of(Figure.HAND_OVERS, 0.0));
    }

    @Test
    void aHandOverThatEndsAfterTheRunDoesNotCount() {
        handOver("measured", 990, 1_010, 1_012);
        handOver("late", 1_500, 1_600, 2_000);

        assertThat(handOvers.figures(2_000 * MILLI)).isEqualTo(figures(1, 22, 20, 2));
    }

    private void handOver(String queue, int lastDeliveryMillis, int settledMillis, int firstDeliveryMillis) {
        handOvers.deliver(queue, "old", 0, lastDeliveryMillis * MILLI);
        handOvers.settle(queue, "old", settledMillis * MILLI);
        handOvers.deliver(queue, "new", 0, firstDeliveryMillis * MILLI);
    }

    private static Map<Figure, Double> figures(double count, double longest, double prefetchedWork, double extra) {
        return Map.of(
                Figure.HAND_OVERS, count,
                Figure.LONGEST_PAUSE, longest,
                Figure.PREFETCHED_WORK, prefetchedWork,
                Figure.EXTRA_PAUSE, extra);
    }
}
