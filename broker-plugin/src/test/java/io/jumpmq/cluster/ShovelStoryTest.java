package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link ShovelStory} for many seeds. */
class ShovelStoryTest {
    @Test
    void shovelsLoseNothing() {
        run(Seeds.from(1, 6), List.of("pairs in order", "restarts", "drains", "crashes", "exchange sources"));
    }

    @Test
    @Tag("sweep")
    void shovelsLoseNothingForManySeeds() {
        run(Seeds.from(100, 50), List.of("repeats", "crashes of busy workers", "nodes dead for good"));
    }

    private static void run(Seeds seeds, List<String> events) {
        seeds.run(ShovelStory::new, counts -> {
            System.out.println(seeds + ": " + counts);
            events.forEach(event -> assertThat(counts.of(event)).as(event).isPositive());
        });
    }
}
