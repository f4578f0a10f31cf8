package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.testing.ExpectedLog;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link ReplicationStory} for many seeds. */
@ExpectedLog(ExpectedLog.QUARANTINE)
class ReplicationStoryTest {
    private static final List<String> COMMON = List.of(
            "confirms",
            "acknowledgements",
            "redeliveries",
            "safe deletions",
            "crashes",
            "failovers",
            "hand-overs",
            "returns to sync");
    private static final List<String> RARE = List.of(
            "safe delivery counts",
            "dead letters",
            "nacks",
            "moves",
            "new replicas",
            "pauses",
            "stalls",
            "frozen disks",
            "majorities that served",
            "cuts",
            "cuts beside a dead node",
            "clients of isolated nodes",
            "broken lanes",
            "stalled disks",
            "full disks",
            "full disks beside a dead node",
            "damaged records",
            "repairs",
            "restored images",
            "wiped disks");

    @Test
    @Tag("story")
    void invariantsHoldForOneSeed() {
        Seeds.one().run(ReplicationStory::new);
    }

    @Test
    @Tag("slow")
    void invariantsHold() {
        run(Seeds.from(1, 6));
    }

    @Test
    @Tag("sweep")
    void invariantsHoldForMoreSeeds() {
        run(Seeds.from(7, 200));
    }

    private static void run(Seeds seeds) {
        seeds.run(ReplicationStory::new, counts -> {
            COMMON.forEach(event -> assertThat(counts.of(event)).as(event).isGreaterThanOrEqualTo(seeds.count() / 6));
            RARE.forEach(event -> assertThat(counts.of(event)).as(event).isGreaterThanOrEqualTo(seeds.count() / 100));
        });
    }
}
