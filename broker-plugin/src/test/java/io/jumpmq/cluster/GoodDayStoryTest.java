package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.ApplicationObjects.Queues;
import io.jumpmq.cluster.ApplicationObjects.Statement;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.Seeds;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@link GoodDayStory}. */
class GoodDayStoryTest {
    /** Enough to draw each row of the table on one node and on a cluster. */
    private static final int SEEDS = 2 * ((OrdinaryApplication.TABLE.size() - 1) / GoodDayStory.ROWS_PER_SEED + 1);

    /** In this seed, batches and long jobs with no stated wait lead the operator as far as a skip. */
    @Test
    @Tag("story")
    void anOrdinaryApplicationIsNeverAlarmedMovedOrHarmed() {
        Seeds.from(5, 1).run(GoodDayStory::new);
    }

    @Test
    @Tag("slow")
    void thatHoldsForEveryRowOfTheTable() {
        Seeds.from(7, SEEDS).run(GoodDayStory::new, GoodDayStoryTest::assertCoverage);
    }

    @Test
    @Tag("sweep")
    @Timeout(value = 45, unit = TimeUnit.MINUTES) // Beside the other sweeps, a seed can take a minute.
    void thatHoldsForManySeeds() {
        Seeds.from(11, 16).run(GoodDayStory::new, GoodDayStoryTest::assertCoverage);
    }

    @Test
    @Tag("story")
    @Tag("slow")
    void theWaitsOfARingHarmNoApplicationThatHasAskedForNothing() {
        Seeds.from(1, 2).run(GoodDayStory::ofRingChanges, counts -> {
            for (OrdinaryApplication row : OrdinaryApplication.ON_CHANGING_RINGS) {
                long seconds = counts.of(GoodDayWaits.secondsOfWaitsOf(row));
                assertThat(seconds).as(row.name).isGreaterThan(10);
            }
            assertThat(counts.of(GoodDayWaits.STAYING_KEYS)).isPositive();
        });
    }

    private static void assertCoverage(EventCounts counts) {
        Stream<String> rows = OrdinaryApplication.TABLE.stream()
                .flatMap(row -> Stream.of(row.name + ", on one node", row.name + ", on a cluster"));
        Stream<String> choices = Stream.concat(Stream.of(Queues.values()), Stream.of(Statement.values()))
                .map(Enum::name);
        Stream<String> steps = Stream.of("sets the key", "restarts a consumer", "keeps a copy", "skips a message")
                .map(step -> "the operator " + step);
        Stream<String> spread = Stream.concat(
                Stream.of(SharedRingChanges.Kind.values()).map(Enum::name),
                Stream.of(
                        "spread-consumers by ARGUMENT",
                        "spread-consumers by POLICY",
                        "cut links",
                        "applications that spread their consumers",
                        SpreadInvariants.HAND_OVERS,
                        SpreadInvariants.CLEAN_STOPS,
                        SharedRingCaches.RETURNS,
                        SharedRingCaches.MOVES,
                        SharedRingReceivers.TAKEOVERS,
                        SpreadInvariants.EVEN,
                        SpreadInvariants.RECYCLED,
                        SpreadInvariants.BACKLOGS,
                        SpreadInvariants.THREADS,
                        SpreadInvariants.HUNG,
                        SpreadInvariants.NAMES));
        List<String> missing = Stream.of(rows, choices, steps, spread)
                .flatMap(events -> events)
                .filter(event -> counts.of(event) == 0)
                .toList();
        assertThat(missing).as("what no seed has drawn, of %s", counts).isEmpty();
    }
}
