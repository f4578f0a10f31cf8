package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A worker on another node postpones a message or backs off, while the queue changes its leader. */
class RequestDuringFailoverTest extends ReplicationScenario {
    private static final int MILLIS = 40_000;

    private QueueClient worker;
    private long requestMillis;

    private void holdMessage() throws IOException {
        start(3, Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 100, "x-delayed-retry-max", MILLIS));
        publish(leader, 1);
        worker = hold(otherFollower, 1);
    }

    private void request(String verb) {
        requestMillis = cluster.nowMillis();
        worker.handBack(worker.held().get(0), verb, MILLIS);
    }

    private void expectDeliveryWhenDue() {
        cluster.run(MILLIS / 2);
        cluster.await("the next delivery", () -> !worker.held().isEmpty());
        assertThat(worker.held().get(0).atMillis() - requestMillis).isGreaterThanOrEqualTo(MILLIS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"postpone", "back-off"})
    void theNextLeaderKeepsIt(String verb) throws IOException {
        holdMessage();
        request(verb);
        cluster.run(500);
        faults.crash(leader);
        awaitFailover();
        expectDeliveryWhenDue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"postpone", "back-off"})
    void aRequestWithoutALeaderWaitsForTheNext(String verb) throws IOException {
        holdMessage();
        faults.crash(leader);
        faults.isolate(follower);
        cluster.run(300);
        request(verb);
        cluster.run(100);
        faults.healNetwork();
        expectDeliveryWhenDue();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 5, 8, 13, 21, 34, 55})
    void aRequestDuringALeaderTransferTakesEffect(int ticks) throws IOException {
        holdMessage();
        leader.owes(leader.broker()
                .broker()
                .commands()
                .administer(List.of(new Command.TransferLead(SimulatedNode.VHOST, queue.name, follower.id()))));
        for (int i = 0; i < ticks; i++) {
            cluster.tick(1);
        }
        request("postpone");
        expectDeliveryWhenDue();
        assertThat(cluster.leader(queue)).isSameAs(follower);
    }
}
