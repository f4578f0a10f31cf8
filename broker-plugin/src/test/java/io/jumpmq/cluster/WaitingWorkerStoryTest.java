package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link WaitingWorkerStory} for many seeds. */
class WaitingWorkerStoryTest {
    @Test
    @Tag("story")
    void aWaitLosesNoMessageForOneSeed() {
        Seeds.one().run(WaitingWorkerStory::new);
    }

    @Test
    @Tag("slow")
    void aWaitLosesNoMessage() {
        Seeds seeds = Seeds.from(1, 100);
        seeds.run(WaitingWorkerStory::new, counts -> {
            for (String event :
                    List.of(WaitingWorkerStory.REFUSALS, WaitingWorkerStory.LATE, WaitingWorkerStory.CRASHES)) {
                assertThat(counts.of(event)).as(event).isGreaterThan(seeds.count() / 2);
            }
        });
    }
}
