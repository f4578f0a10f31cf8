package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MovingQueuesTest {
    @Test
    void nobodyNoticesThatAQueueMoves() {
        run(Seeds.from(1, 3), false);
    }

    @Test
    void aMoveSurvivesTheLossOfNodesAndLinks() {
        run(Seeds.from(100_125, 5), true);
    }

    @Test
    @Tag("long")
    void aMoveSurvivesTheLossOfNodesAndLinksInTheLongRun() {
        run(Seeds.from(100_000, 1_000), true);
    }

    private static void run(Seeds seeds, boolean hasFaults) {
        seeds.run(seed -> new MovingQueuesStory(seed, hasFaults), counts -> {
            assertThat(counts.of("moves")).isGreaterThan(2L * seeds.count());
            assertThat(counts.of("confirms")).isGreaterThan(100L * seeds.count());
            assertThat(counts.of("acknowledgements")).isGreaterThan(50L * seeds.count());
        });
    }
}
