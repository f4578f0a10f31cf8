package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Many a {@link ClusterStory}; {@code -Dcluster.seed=N -Dcluster.seeds=1} tells one again. */
class ClusterStoryTest {
    /** A long run goes on after a failure, and tells of so many. */
    private static final int MAX_FAILURES = 5;

    @Test
    void allNodesComeToTheSame() {
        run(Long.getLong("cluster.seed", 1), Integer.getInteger("cluster.seeds", 30));
    }

    @Test
    @Tag("slow")
    void allNodesComeToTheSameWithMoreSeeds() {
        run(31, 170);
    }

    @Test
    @Tag("long")
    void allNodesComeToTheSameInTheLongRun() {
        run(100_000, 10_000);
    }

    private static void run(long firstSeed, int count) {
        int operations = 0;
        int committed = 0;
        int crashes = 0;
        int cuts = 0;
        int failedWrites = 0;
        int elections = 0;
        long entries = 0;
        List<AssertionError> failures = new ArrayList<>();
        for (long seed = firstSeed; seed < firstSeed + count && failures.size() < MAX_FAILURES; seed++) {
            ClusterStory story = new ClusterStory(seed, Flaw.none());
            try {
                story.tell();
            } catch (IOException | RuntimeException | AssertionError e) {
                failures.add(new AssertionError("seed " + seed + story.describe(), e));
            }
            operations += story.operations();
            committed += story.committed();
            crashes += story.crashes();
            cuts += story.cuts();
            failedWrites += story.failedWrites();
            elections += story.elections();
            entries += story.entries();
        }
        if (!failures.isEmpty()) {
            failures.subList(1, failures.size()).forEach(failures.get(0)::addSuppressed);
            throw failures.get(0);
        }
        System.out.printf(
                "Brokers in clusters, %,d seeds from %,d: %,d operations, %,d committed; %,d crashes, %,d cuts,"
                        + " %,d failed writes; %,d elections, %,d entries%n",
                count, firstSeed, operations, committed, crashes, cuts, failedWrites, elections, entries);
        if (count > 1) { // A single story may be a quiet one.
            assertThat(committed).isGreaterThan(10 * count);
            assertThat(entries).isGreaterThan(10L * count);
            assertThat(List.of(crashes, cuts, elections)).allMatch(times -> times > count);
            assertThat(failedWrites).isGreaterThan(count / 2);
        }
    }
}
