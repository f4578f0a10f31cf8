package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link KeyedWorkStory} for many seeds. */
class KeyedWorkStoryTest {
    private static final List<String> FREQUENT_EVENTS = List.of(
            "confirms", "ring changes", "resends", "copies by consumers", "failures: POISON", "failures: FATAL");
    private static final List<String> RARE_EVENTS = List.of(
            "runs in order",
            "pairs in order",
            "retired messages in order",
            "ring changes during a retirement",
            "binds during a retirement in order",
            "automatic retirements",
            "crashes during a retirement",
            "retirements with a dead node",
            "pauses of keys",
            "looks",
            "moved messages",
            "deletions",
            "drains",
            "deployments",
            "crashes",
            "nodes dead for good",
            "dead letters: expired",
            "dead letters: maxlen",
            "dead letters: delivery_limit");

    @Test
    void allFeaturesWorkTogether() {
        run(Seeds.from(1, 5), FREQUENT_EVENTS);
    }

    @Test
    @Tag("slow")
    void allFeaturesWorkTogetherForMoreSeeds() {
        run(Seeds.from(6, 40), RARE_EVENTS);
    }

    @Test
    @Tag("sweep")
    void allFeaturesWorkTogetherForManySeeds() {
        run(Seeds.from(100, 100), RARE_EVENTS);
    }

    private static void run(Seeds seeds, List<String> events) {
        seeds.run(KeyedWorkStory::new, counts -> {
            System.out.println(seeds + ": " + counts);
            events.forEach(event -> assertThat(counts.of(event)).as(event).isPositive());
        });
    }
}
