package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link RingStatusStory}. Odd seeds have three nodes, and even ones have one. */
class RingStatusStoryTest {
    private static final List<String> EVENTS = List.of(
            "hanging critical during HANG",
            "hanging critical during HANG_WITH_TIMEOUTS",
            "behind warning during SLOW_CONSUMER",
            "hot keys named",
            "jobs finished during LONG_JOBS",
            "jobs finished during EXTENDED_JOBS",
            StatusShard.WAITS + " during PAUSE",
            StatusShard.WAITS + " during DEAD_CONSUMER",
            StatusShard.WAITS + " during CRASH_LOOP",
            StatusShard.WAITS + " during REQUEUES",
            StatusShard.WAITS + " across a new leader");

    @Test
    @Tag("story")
    void aWaitOfAMinuteHasARowForOneSeed() {
        Seeds.one().run(RingStatusStory::new);
    }

    @Test
    @Tag("slow")
    void aWaitOfAMinuteHasARow() {
        run(Seeds.from(1, 4));
    }

    @Test
    @Tag("sweep")
    void aWaitOfAMinuteHasARowForManySeeds() {
        run(Seeds.from(5, 60));
    }

    private static void run(Seeds seeds) {
        seeds.run(
                RingStatusStory::new,
                counts -> assertThat(EVENTS).as("%s", counts).allMatch(event -> counts.of(event) > 0));
    }
}
