package io.jumpmq.broker.shovel;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class StreamBookmarkTest {
    private final Simulation simulation = Simulation.inOrder(0);
    private final Loop loop = new SimulatedNode(
                    simulation, new NodeStorage.Volatile(), new SimulatedNode.Shape(1, 1 << 20, 1 << 20))
            .loops()
            .get(0);
    private final List<Long> records = new ArrayList<>();
    private boolean succeeds = true;

    private final StreamBookmark bookmark = new StreamBookmark(loop, OptionalLong.of(1), (offset, done) -> {
        records.add(offset);
        done.accept(succeeds);
    });

    StreamBookmarkTest() throws IOException {}

    private void moveTo(long offset) {
        loop.submit(bookmark::moveTo, offset);
        simulation.settle();
    }

    @Test
    void itRecordsAChangeAtOnceButAtMostOncePerInterval() {
        moveTo(1);
        moveTo(2);
        moveTo(3);
        moveTo(4);
        assertThat(records).containsExactly(2L);
        simulation.advance(3 * StreamBookmark.RECORD_MILLIS);
        assertThat(records).containsExactly(2L, 4L);
    }

    @Test
    void itRepeatsAFailedRecordUntilItIsClosed() {
        succeeds = false;
        moveTo(2);
        simulation.advance(StreamBookmark.RECORD_MILLIS + 1);
        moveTo(3);
        loop.submit(bookmark::close, (Runnable) () -> records.add(-1L));
        simulation.advance(3 * StreamBookmark.RECORD_MILLIS);
        assertThat(records).containsExactly(2L, 2L, 3L, -1L);
    }
}
