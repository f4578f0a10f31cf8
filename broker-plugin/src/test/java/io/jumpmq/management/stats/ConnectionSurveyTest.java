package io.jumpmq.management.stats;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.Connections;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.value.FieldTable;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConnectionSurveyTest {
    private static final InetSocketAddress NOWHERE = new InetSocketAddress(0);

    /**
     * A fake connection. In place of a user name, it reports the event loop and the turn in which it was asked to
     * describe itself. Every fifth connection is closed.
     */
    private record Asked(int number, Loop loop) implements Connections.Live {
        @Override
        public @Nullable ConnectionInfo describe() {
            return number % 5 == 0
                    ? null
                    : new ConnectionInfo(
                            new ConnectionId(Incarnation.UNKNOWN, number),
                            "",
                            loop + " " + loop.turns(),
                            "/",
                            "",
                            FieldTable.EMPTY,
                            0,
                            0,
                            0,
                            0,
                            ConnectionInfo.State.RUNNING,
                            new ConnectionInfo.Socket(NOWHERE, NOWHERE, null, 0, 0, 0, 0),
                            List.of());
        }

        @Override
        public void shutDown(String reason) {}
    }

    @Test
    void eachOpenConnectionIsDescribedOnceInSmallBatches() {
        List<ConnectionInfo> told = new ArrayList<>();
        try (EventLoops loops = new EventLoops(2, SteadyClock.ofMachine(), defect -> {})) {
            ConnectionSurvey.forEach(
                    IntStream.range(0, 5_000)
                            .<Connections.Live>mapToObj(
                                    number -> new Asked(number, loops.loops().get(number < 1_000 ? 0 : 1)))
                            .toList(),
                    told::add);
        }

        assertThat(told).extracting(ConnectionInfo::id).hasSize(4_000).doesNotHaveDuplicates();
        assertThat(told.stream()
                        .collect(groupingBy(ConnectionInfo::user, counting()))
                        .values())
                .allMatch(inTurn -> inTurn <= ConnectionSurvey.PER_TURN);
    }
}
