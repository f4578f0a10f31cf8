package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueRecord;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that a consumer's unsettled deliveries go to no other consumer after a leader change or a broken lane. The
 * leader must wait until the consumer's node has sent its resumption, or is declared down.
 */
class OneHolderTest extends ReplicationScenario {
    private ClusteredNode origin;
    private QueueClient holder;
    private QueueClient standby;

    /**
     * Starts a cluster with a consumer that holds deliveries. Its node has no replica, so its stalls delay no leader
     * transfer.
     */
    private void startWithHolder() throws IOException {
        start(4, Map.of("x-single-active-consumer", true), node -> node.loops(3));
        origin = bystanders().get(0);
        publish(leader, 3);
        holder = hold(origin, 2);
        standby = cluster.connect(follower, queue).consume(3);
        cluster.await("the subscription", standby::isAnswered);
    }

    private void stallLoops(ClusteredNode node, long millis) {
        node.broker().loops().forEach(loop -> faults.stall(node, loop, millis));
    }

    private void expectTheHolderToContinue() {
        publish(origin, 1);
        holder.ackAll();
        cluster.await("the next deliveries", 1_000, () -> holder.deliveries.size() == 4);
        assertThat(holder.received()).doesNotHaveDuplicates();
        assertThat(standby.deliveries).isEmpty();
    }

    @Test
    void aNewLeaderKeepsTheDeliveriesOfABrieflyStalledNode() throws IOException {
        startWithHolder();
        faults.stall(origin, 1_500);
        faults.crash(leader);

        expectTheHolderToContinue();
    }

    @Test
    void aNewLeaderKeepsANodesDeliveriesForAsLongAsTheNodeIsUp() throws IOException {
        startWithHolder();
        stallLoops(origin, 12_000);
        faults.crash(leader);

        expectTheHolderToContinue();
    }

    @Test
    void aNodesDeliveriesAreRedeliveredWhenItIsDeclaredDown() throws IOException {
        startWithHolder();
        faults.pause(origin);
        faults.crash(leader);

        assertThat(millisUntil("the takeover", () -> standby.deliveries.size() == 3))
                .isBetween(1_700L, 3_000L);
    }

    @Test
    void aLeaderWaitsForAStalledNodeWhoseLaneBroke() throws IOException {
        startWithHolder();
        stallLoops(origin, 8_000);
        faults.breakLanes(origin, leader);

        expectTheHolderToContinue();
    }

    @Test
    void aNewLeaderWaitsAgainForANodeWhoseLaneBrokeAfterItsResumption() throws IOException {
        startWithHolder();
        handOver(follower);
        cluster.run(500);

        stallLoops(leader, 2_000);
        handOver(otherFollower);
        cluster.run(300);
        stallLoops(origin, 3_000);
        faults.breakLanes(origin, otherFollower);

        expectTheHolderToContinue();
    }

    @Test
    void aConsumerKeepsItsDeliveriesIfItsLaneBreaksDuringAResumption() throws IOException {
        startWithHolder();
        QueueRecord record = leader.broker().vhost().queue(queue.name);
        faults.stall(leader, leader.broker().broker().queues().loopOf(record), 1_400);
        for (int breaks = 0; breaks < 3; breaks++) {
            faults.breakLanes(origin, leader);
            cluster.run(400);
        }

        expectTheHolderToContinue();
    }

    /** The node's new incarnation is up before the leader first requests a resumption. */
    @Test
    void theDeliveriesOfARestartedNodeGoToAnotherConsumer() throws IOException {
        startWithHolder();
        faults.crash(origin);
        faults.start(origin);

        cluster.await("the takeover", 2_500, () -> standby.deliveries.size() == 3);
    }

    /**
     * The new leader starts late, because its disk stalls. By then, the event loops that have nothing to send to the
     * queue have stopped trying to resume, so the leader must ask them to.
     */
    @Test
    void aLeaderThatStartsLateRequestsTheResumptions() throws IOException {
        startWithHolder();
        publish(otherFollower, 1);
        cluster.run(200);
        follower.broker().stallDisk(1_500);
        faults.crash(leader);

        assertThat(millisUntil("the confirm", send(origin)::isAnswered)).isBetween(1_500L, 3_000L);
        expectTheHolderToContinue();
    }
}
