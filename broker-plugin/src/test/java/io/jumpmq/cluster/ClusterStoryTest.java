package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.testing.ExpectedLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link ClusterStory} with many seeds. */
@ExpectedLog({
    ExpectedLog.STORE_FAILURE,
    ExpectedLog.STOP_AFTER_STORE_FAILURE,
    ExpectedLog.SIMULATED_DISK_FAULT,
    "which a Raft snapshot needs; free disk space"
})
class ClusterStoryTest {
    @Test
    @Tag("story")
    void allNodesConvergeForOneSeed() {
        Seeds.one().run(seed -> new ClusterStory(seed, Flaw.none()));
    }

    @Test
    @Tag("slow")
    void allNodesConverge() {
        run(Seeds.from(Long.getLong("cluster.seed", 1), Integer.getInteger("cluster.seeds", 30)));
    }

    @Test
    @Tag("sweep")
    void allNodesConvergeWithMoreSeeds() {
        run(Seeds.from(31, 80));
    }

    private static void run(Seeds seeds) {
        seeds.run(seed -> new ClusterStory(seed, Flaw.none()), counts -> {
            assertThat(counts.of("commits")).isGreaterThan(10L * seeds.count());
            assertThat(counts.of("entries")).isGreaterThan(10L * seeds.count());
            assertThat(counts.of("crashes")).isGreaterThan(seeds.count());
            assertThat(counts.of("cuts")).isGreaterThan(seeds.count());
            assertThat(counts.of("pins")).isGreaterThan(seeds.count() / 4);
            assertThat(counts.of("elections")).isGreaterThan(seeds.count());
            assertThat(counts.of("failed writes")).isGreaterThan(seeds.count() / 2);
        });
    }
}
