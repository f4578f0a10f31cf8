package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Failure detection while one node is busy for a long time, as with one large log entry. */
class BusyNodeTest extends ReplicationScenario {
    private void stallLeader(long millis) {
        leader.pause(true);
        cluster.brokers.run(millis);
        leader.pause(false);
    }

    private static List<Command> declarations(int queues, ClusteredNode via, FieldTable arguments) {
        return IntStream.range(0, queues)
                .<Command>mapToObj(i -> new Command.DeclareQueue(
                        VHOST,
                        "imported" + i,
                        true,
                        false,
                        false,
                        arguments,
                        via.broker().broker().operator()))
                .toList();
    }

    private void importOnSlowLeader(int queues, long millisEach) {
        leader.broker().broker().listen(new BrokerListener() {
            @Override
            public void queueDeclared(QueueRecord declared) {
                stallLeader(millisEach);
            }
        });
        List<Command> commands = declarations(queues, follower, FieldTable.EMPTY);
        CompletableFuture<?> answer = follower.broker().broker().commands().administer(commands);
        cluster.await("the import", answer::isDone);
        cluster.run(3_000);
    }

    @Test
    void aNodeThatMakesProgressIsNotDeclaredDown() throws IOException {
        start(3);
        long version = availabilityVersion();
        importOnSlowLeader(40, 100);
        assertThat(availabilityVersion()).isEqualTo(version);
        assertThat(cluster.leader(queue)).isSameAs(leader);
    }

    /**
     * A node that has stalled extends its own heartbeat timeouts. Here only the queue's leader has stalled, so the
     * other nodes must extend theirs on its behalf.
     */
    @Test
    void aNodeThatWasJustBusyMayBeSilentForLongerThanTheTimeout() throws IOException {
        start(3);
        long version = availabilityVersion();
        importOnSlowLeader(40, 100);

        stallLeader(3_000);
        cluster.run(1_000);

        assertThat(availabilityVersion()).isEqualTo(version);
        assertThat(cluster.leader(queue)).isSameAs(leader);
    }

    @Test
    void aBusyNodeThatHangsIsDeclaredDownWhenItsLinksTimeOut() throws IOException {
        start(3);
        importOnSlowLeader(40, 100);

        leader.pause(true);

        assertThat(millisUntil("another leader", () -> cluster.leader(queue) != leader))
                .isLessThan(7_500);
    }

    @Test
    void theUsualTimeoutAppliesAgainOnceTheNodeIsNoLongerBusy() throws IOException {
        start(3);
        importOnSlowLeader(40, 100);
        cluster.run(15_000);

        stallLeader(2_500);

        assertThat(cluster.leader(queue)).isNotSameAs(leader);
    }

    @Test
    void aNodeThatHangsWhileApplyingOneCatalogChangeIsDeclaredDown() throws IOException {
        start(3);
        importOnSlowLeader(1, 2_500);
        assertThat(cluster.leader(queue)).isNotSameAs(leader);
    }

    @Test
    void aLeaderWithABusyLoopIsNotReplacedAsIfItsDiskWereSlow() throws IOException {
        start(3);
        faults.stallDisk(leader);
        QueueClient publisher = send(follower);
        cluster.run(500);

        // The tasks submitted here keep the queue's loop busy for 4 s, and the store's report of the flush waits behind
        // them. Timers and links still run between the tasks.
        Loop loop =
                leader.broker().broker().queues().loopOf(leader.broker().vhost().requireQueue(queue.name));
        for (int i = 1; i <= 40 * 64; i++) {
            loop.submit(millis -> stallLoop(loop, millis), i % 64 == 0 ? 100 : 0);
        }
        faults.healDisk(leader);
        awaitConfirms(publisher);
        cluster.run(1_000);

        assertThat(cluster.leader(queue)).isSameAs(leader);
    }

    @Test
    void theReplicasOfALargeImportStartInSeveralTurns() throws IOException {
        start(3);
        ReplicationStatus replication =
                leader.broker().broker().queues().placement().replication();
        long before = replication.totals().leaderChanges();
        Set<Long> started = new TreeSet<>();
        List<Command> commands = declarations(200, leader, FieldTable.of(Map.of("x-queue-type", "quorum")));

        CompletableFuture<?> answer = leader.broker().broker().commands().administer(commands);
        for (int round = 0; round < 100 && !started.contains(200L); round++) {
            cluster.brokers.runPartly(0);
            for (int steps = 0; steps < 50_000 && leader.broker().step(); steps++) {
                started.add(replication.totals().leaderChanges() - before);
            }
        }

        cluster.await("the import", answer::isDone);

        assertThat(started).contains(0L, 200L).hasSizeGreaterThan(4);
    }

    private void stallLoop(Loop loop, long millis) {
        if (millis > 0) {
            leader.broker().pause(loop, true);
            cluster.brokers.run(millis);
            leader.broker().pause(loop, false);
        }
    }

    private long availabilityVersion() {
        return follower.broker().broker().catalog().cluster().availability().version();
    }
}
