package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A key moves only when a user, a definitions file or a retirement changes a weight, or an operator reverts the
 * ring. A bind that undoes an operator's or a file's weight is listed with that author.
 */
class StableRingStoryTest {
    private static final String OUTDATED_EXPORT = "start with equal weights and other buckets";

    @TempDir
    private Path folder;

    private void run(Seeds seeds, int nodes, String... expected) {
        seeds.run(seed -> new StableRingStory(seed, folder, nodes), counts -> {
            for (String event : List.of(expected)) {
                assertThat(counts.of(event)).as(event).isPositive();
            }
        });
    }

    @Test
    @Tag("story")
    void onOneNodeForOneSeed() {
        Seeds.one().run(seed -> new StableRingStory(seed, folder, 1));
    }

    @Test
    @Tag("slow")
    void onOneNode() {
        run(
                Seeds.from(1, 4),
                1,
                OUTDATED_EXPORT,
                "import with equal weights and other buckets",
                "undone weight",
                "import that moves keys",
                "revert that moves keys",
                "DRAIN",
                "FILE_WEIGHT",
                "AUTOMATIC_RETIREMENT");
    }

    @Test
    @Tag("slow")
    @Tag("story")
    void onAClusterForOneSeed() {
        Seeds.one().run(seed -> new StableRingStory(seed, folder, 3));
    }

    @Test
    @Tag("slow")
    void onACluster() {
        run(Seeds.from(3, 2), 3, OUTDATED_EXPORT);
    }

    @Test
    @Tag("sweep")
    void onOneNodeWithFurtherSeeds() {
        run(Seeds.from(100, 40), 1, OUTDATED_EXPORT);
    }

    @Test
    @Tag("sweep")
    void onAClusterWithFurtherSeeds() {
        run(Seeds.from(100, 6), 3, OUTDATED_EXPORT, "forget that moves keys");
    }
}
