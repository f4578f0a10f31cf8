package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.testing.LogCheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link RaftSimulation} with many seeds. {@code -Draft.seeds=} and {@code -Draft.seed=} choose others, {@code
 * -Draft.log=INFO} shows the engine's log, and {@code -Draft.assertions=true} keeps its assertions on.
 */
@ExpectedLog(ExpectedLog.SIMULATED_DISK_FAULT)
class RaftSimulationTest {
    private static final int SEEDS = Integer.getInteger("raft.seeds", 25);
    private static final long FIRST_SEED = Long.getLong("raft.seed", 1);

    @Test
    void answeredCommandsSurviveAndAllNodesAgree() {
        run(Seeds.from(FIRST_SEED, SEEDS));
    }

    @Test
    void aNodeWithoutALeaderIgnoresTheSnapshotChunkOfAFormerLeader() {
        RaftSimulation simulation = new RaftSimulation(39, Flaw.none());

        simulation.run();

        LogCheck.verify();
        assertThat(simulation.answers()).isPositive();
    }

    @Test
    void aSeedGivesTheSameRunEachTime() {
        assertThat(story(FIRST_SEED)).isEqualTo(story(FIRST_SEED));
    }

    private static String story(long seed) {
        RaftSimulation simulation = new RaftSimulation(seed, Flaw.none());
        simulation.run();
        return simulation.describe();
    }

    @Test
    @Tag("sweep")
    void answeredCommandsSurviveWithMoreSeeds() {
        run(Seeds.from(26, 225));
    }

    private static void run(Seeds seeds) {
        long answers = 0;
        long applied = 0;
        long elections = 0;
        for (long seed : seeds.stream().toArray()) {
            RaftSimulation simulation = new RaftSimulation(seed, Flaw.none());
            try {
                simulation.run();
                LogCheck.verify();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
            answers += simulation.answers();
            applied += simulation.applied();
            elections += simulation.elections();
        }
        System.out.printf(
                "Raft: %,d seeds from %,d, %,d answers, %,d entries applied, %,d leaders%n",
                seeds.count(), seeds.first(), answers, applied, elections);
        assertThat(answers).isGreaterThan(200L * seeds.count());
        assertThat(elections).isGreaterThan(3L * seeds.count());
    }
}
