package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link OrderedRingStory} for many seeds. */
class OrderedRingStoryTest {
    private static final List<String> EVENTS = List.of(
            "confirms",
            "ring changes",
            "requeues",
            "pauses",
            "crashes",
            "cuts",
            "new leaders behind a gate",
            "keys that stayed during a wait");

    @Test
    @Tag("story")
    void keysStayInOrderForOneSeed() {
        Seeds.one().run(OrderedRingStory::new);
    }

    @Test
    @Tag("slow")
    void keysStayInOrder() {
        run(Seeds.from(1, 3));
    }

    @Test
    @Tag("sweep")
    void keysStayInOrderForFurtherSeeds() {
        run(Seeds.from(4, 17));
    }

    @Test
    @Tag("sweep")
    void keysStayInOrderForMoreSeeds() {
        run(Seeds.from(100, 100));
    }

    private static void run(Seeds seeds) {
        seeds.run(OrderedRingStory::new, counts -> {
            System.out.println(seeds + ": " + counts);
            EVENTS.forEach(event -> assertThat(counts.of(event)).as(event).isGreaterThan(seeds.count() / 2));
        });
    }
}
