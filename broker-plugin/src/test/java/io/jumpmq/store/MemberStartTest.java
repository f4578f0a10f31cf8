package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The order in which a cluster member's store allocates its files, which matters on a nearly full disk. */
class MemberStartTest {
    private final Simulation simulation = Simulation.inOrder(0);

    private SimulatedStore begin(SimulatedDisk catalog, SimulatedDisk messages, SimulatedDisk consensus)
            throws IOException {
        SimulatedStore store =
                new SimulatedStore(simulation, catalog, messages, consensus, Duration.ZERO, SimulatedStore.SEGMENT);
        store.beginMember(List.of());
        store.workers().forEach(simulation::actor);
        simulation.settle();
        return store;
    }

    @Test
    void theNextSegmentIsPreparedOnlyOnceTheRaftLogHasItsSpace() throws IOException {
        SimulatedDisk catalog = new SimulatedDisk();
        SimulatedDisk before = new SimulatedDisk();
        SimulatedDisk consensus = new SimulatedDisk();
        SimulatedStore first = begin(catalog, before, consensus);
        assertThat(before.list()).contains(Segment.name(1)).doesNotContain(Segment.name(2));
        first.openRaftStore(new EngineCodec());

        SimulatedDisk messages = before.kill();
        SimulatedStore store = begin(catalog.kill(), messages, consensus.kill());
        assertThat(messages.list()).contains(Segment.name(2)).doesNotContain(Segment.name(3));

        store.openRaftStore(new EngineCodec());
        simulation.settle();
        assertThat(messages.list()).contains(Segment.name(3));
    }
}
