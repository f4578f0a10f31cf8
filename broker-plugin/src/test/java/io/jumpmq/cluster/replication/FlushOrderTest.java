package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Simulation;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The test takes each step of the replicas' store threads itself, so that messages arrive between any write and its
 * flush.
 */
class FlushOrderTest extends ThreeReplicas {
    private static final int STEPS = 150;

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void aMessageIsConfirmedOnlyWhenEveryReplicaHasFlushedIt(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        ReplicaUnderTest slow = all.get((int) (seed % all.size()));
        slow.node.stallDisk(Integer.MAX_VALUE);
        int published = 0;
        for (int step = 0; step < STEPS; step++) {
            if (random.nextInt(3) == 0) {
                a.publish("m" + published++);
            } else {
                List<Simulation.Work> threads = slow.store.workers();
                threads.get(random.nextInt(threads.size())).step();
            }
            pass(20);
            assertThat(slow.flushed()).as("flushed after step %d", step).containsAll(a.confirmed);
        }
        assertThat(a.confirmed).as("confirmed between the steps").isNotEmpty();

        slow.node.stallDisk(0);
        pass(200);
        assertThat(a.confirmed).hasSize(published);
    }
}
