package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link BrokerStory} with many seeds. */
class BrokerOnDiskTest {
    @Test
    @Tag("story")
    void confirmedMessagesSurviveRandomFailuresForOneSeed() {
        Seeds.one().run(BrokerStory::new);
    }

    @Test
    @Tag("slow")
    void confirmedMessagesSurviveRandomFailures() {
        run(Seeds.from(1, 60));
    }

    private static void run(Seeds seeds) {
        seeds.run(BrokerStory::new, counts -> {
            assertThat(counts.of("refused damage")).isBetween(1L, counts.of("starts"));
            assertThat(counts.of("restarts after a failed flush")).isPositive();
            assertThat(counts.of("confirmed copies")).isGreaterThan(counts.of("operations") / 10);
        });
    }
}
