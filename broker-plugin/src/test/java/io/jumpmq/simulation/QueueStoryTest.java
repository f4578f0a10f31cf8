package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link QueueStory} with many seeds. */
class QueueStoryTest {
    private static final List<String> REQUIRED_EVENTS = List.of(
            "confirms",
            "nacks",
            "blocked publishes",
            "gets",
            "gets during an alarm",
            "deliveries",
            "deliveries to a single active consumer",
            "expired",
            "maxlen",
            "rejected",
            "delivery_limit",
            "retried dead letters",
            "recovered messages",
            "claims",
            "drained deliveries",
            "deliveries after a departure",
            "crash loops with a trial",
            "steps with paged messages",
            "steps with paged priorities");

    /** The events that only a run of 100 seeds or more is sure to reach. */
    private static final List<String> RARE_EVENTS = List.of(
            "steps with waiting dead letters",
            "dead letters that wait across a restart",
            "steps with released bodies",
            "deliveries returned after a cancel");

    @Test
    @Tag("story")
    void aQueueWithAnyMixOfFeaturesBehavesLikeTheModelForOneSeed() {
        Seeds.one().run(QueueStory::new);
    }

    @Test
    @Tag("slow")
    void aQueueWithAnyMixOfFeaturesBehavesLikeTheModel() {
        run(Seeds.from(1, 20));
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(
            longs = {
                // Read-ahead competes with paging out, and a high-priority message is requeued between a crash and a
                // stop.
                206,
                // Only high-priority messages are recovered.
                218,
                // A trial is repeated, because its consumer had finished other messages.
                200_010,
                // The leader changes while a consumer of higher priority waits for the single active consumer.
                200_033,
                // The dead-letter queue delays its credit, because its consumer was fast.
                200_147,
                // Dead letters begin to wait while the channels close for a stop, and leave oldest first.
                200_265
            })
    void seedsThatReachRareCasesBehaveLikeTheModel(long seed) {
        run(new Seeds(seed, 1));
    }

    private static void run(Seeds seeds) {
        seeds.run(QueueStory::new, counts -> {
            assertThat(REQUIRED_EVENTS).as("events in %s", counts).allMatch(event -> counts.of(event) > 0);
            if (seeds.count() >= 100) {
                assertThat(RARE_EVENTS).as("events in %s", counts).allMatch(event -> counts.of(event) > 0);
            }
            assertThat(counts.of("stories that ended early"))
                    .as("early ends in %s", counts)
                    .isLessThan(seeds.count() / 4 + 1);
        });
    }
}
