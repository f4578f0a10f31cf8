package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueRecord;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A consumer keeps its deliveries until its node has answered the leader or is declared down. */
class OneHolderTest extends ReplicationScenario {
    private ClusteredNode origin;
    private QueueClient holder;
    private QueueClient standby;

    /** The holder's node has no replica, so its stalls delay no hand-over. */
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
    void aNewLeaderWaitsForAStalledProcess() throws IOException {
        startWithHolder();
        faults.stall(origin, 1_500);
        faults.crash(leader);

        expectTheHolderToContinue();
    }

    @Test
    void aNewLeaderWaitsForAsLongAsTheNodeIsUp() throws IOException {
        startWithHolder();
        stallLoops(origin, 12_000);
        faults.crash(leader);

        expectTheHolderToContinue();
    }

    @Test
    void theWaitEndsWhenTheNodeIsDeclaredDown() throws IOException {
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
    void aLaneMayBreakAgainWhileTheLeaderWorksOnAResumption() throws IOException {
        startWithHolder();
        QueueRecord record = leader.broker().vhost().queue(queue.name);
        faults.stall(leader, leader.broker().broker().queues().loopOf(record), 1_400);
        for (int breaks = 0; breaks < 3; breaks++) {
            faults.breakLanes(origin, leader);
            cluster.run(400);
        }

        expectTheHolderToContinue();
    }

    /** Its new incarnation is up before the leader asks for the first time. */
    @Test
    void theClaimsOfARestartedNodeEnd() throws IOException {
        startWithHolder();
        faults.crash(origin);
        faults.start(origin);

        cluster.await("the takeover", 2_500, () -> standby.deliveries.size() == 3);
    }

    /** Loops without work for the queue have stopped their own attempts by then. */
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
