package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link ShovelStory} for many seeds. */
class ShovelStoryTest {
    private static final List<String> EVENTS = List.of(
            "pairs in order", "repeats", "restarts", "drains", "crashes of busy workers", "nodes dead for good");

    @Test
    void shovelsLoseNothing() {
        run(Seeds.from(1, 6));
    }

    @Test
    @Tag("sweep")
    void shovelsLoseNothingForManySeeds() {
        run(Seeds.from(100, 100));
    }

    private static void run(Seeds seeds) {
        seeds.run(ShovelStory::new, counts -> {
            System.out.println(seeds + ": " + counts);
            EVENTS.forEach(event -> assertThat(counts.of(event)).as(event).isPositive());
        });
    }
}
