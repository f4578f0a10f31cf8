package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link NodesStory} with many seeds. */
class SimulatedNodesTest {
    @Test
    @Tag("story")
    void confirmedMessagesSurviveCrashesAndBrokenLinksForOneSeed() {
        Seeds.one().run(NodesStory::new);
    }

    @Test
    @Tag("slow")
    void confirmedMessagesSurviveCrashesAndBrokenLinks() {
        run(Seeds.from(1, 60));
    }

    private static void run(Seeds seeds) {
        seeds.run(NodesStory::new, counts -> {
            assertThat(counts.of("kills")).isGreaterThan(seeds.count());
            assertThat(counts.of("cuts")).isGreaterThan(seeds.count());
            assertThat(counts.of("nacks")).isPositive();
            assertThat(counts.of("confirms")).isGreaterThan(20L * seeds.count());
            assertThat(counts.of("acknowledgements")).isGreaterThan(seeds.count());
        });
    }
}
