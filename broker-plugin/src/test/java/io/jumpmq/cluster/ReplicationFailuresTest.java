package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What a replicated queue does about each kind of failure, and how soon. In the test names, a follower that is
 * <i>removed</i> leaves the in-sync set, but keeps its replica.
 */
@Tag("slow")
class ReplicationFailuresTest extends ReplicationScenario {
    private static final int LARGE_BYTES = 50_000;

    /**
     * The most bytes that may wait to be sent: the flow control window of one follower (16 MiB) plus that of the
     * publishers (4 MiB).
     */
    private static final long MAX_WAITING_BYTES = (16 + 4) << 20;

    @Test
    void aSlowFollowerIsRemovedAfterHalfASecond() throws IOException {
        start(3);
        faults.stallDisk(follower);
        assertThat(millisUntil("the confirm", send(leader)::isAnswered)).isBetween(500L, 1_000L);
        assertThat(isInSync(follower)).isFalse();
    }

    @Test
    void aFollowerThatIsSlowAgainMustKeepUpForTwiceAsLongToRejoinTheInSyncSet() throws IOException {
        start(3);
        for (long probation : List.of(5_000L, 10_000L)) {
            dropBehind(follower);
            faults.healDisk(follower);
            assertThat(millisUntil("its return", () -> isInSync(follower)))
                    .isBetween(probation - 500, probation + 2_000);
        }
    }

    @Test
    void aLeaderDoesNotCountItsOwnPauseAgainstAFollower() throws IOException {
        start(3);
        long version = queue.version();
        faults.stallDisk(follower);
        QueueClient publisher = send(leader);
        cluster.run(160);
        pauseLeader();
        cluster.run(160);
        faults.healDisk(follower);
        awaitConfirms(publisher);
        assertThat(queue.version()).isEqualTo(version);
    }

    @Test
    void aFollowerThatIsOnlySlightlySlowerThanTheOthersStaysInSync() throws IOException {
        start(3);
        long version = queue.version();
        cluster.nodes().forEach(faults::stallDisk);
        QueueClient publisher = send(leader);
        cluster.run(1_000);
        List.of(leader, otherFollower).forEach(faults::healDisk);
        cluster.run(300);
        faults.healDisk(follower);
        awaitConfirms(publisher);
        assertThat(queue.version()).isEqualTo(version);
    }

    @Test
    void pausesOfTheLeaderDoNotDelayASlowFollowersReturnToSync() throws IOException {
        start(3);
        dropBehind(follower);
        faults.healDisk(follower);
        cluster.run(500);
        for (int i = 0; i < 6; i++) {
            faults.stallDisk(follower);
            send(leader);
            cluster.run(60);
            pauseLeader();
            cluster.run(60);
            faults.healDisk(follower);
            cluster.run(200);
        }
        assertThat(isInSync(follower)).isTrue();
    }

    @Test
    void aPauseOfADrainedLeaderDoesNotAbortItsLeaderTransfer() throws IOException {
        start(3);
        faults.stallDisk(follower);
        leader.drain(true);
        CompletableFuture<Boolean> drained = leader.clusterNode().awaitHandOver(10_000);
        cluster.await("a successor", () -> follower.id().equals(queue.set().successor()));
        cluster.run(100);
        pauseLeader();
        cluster.run(100);
        faults.healDisk(follower);
        cluster.await("the drain", 1_000, drained::isDone);
        assertThat(drained).isCompletedWithValue(true);
    }

    /** Pauses the leader for less time than it takes to replace it. */
    private void pauseLeader() {
        faults.pause(leader);
        cluster.run(800);
        faults.resume(leader);
    }

    @Test
    void memoryStaysBoundedWhileOneFollowerIsPaused() throws IOException {
        start(3);
        faults.pause(otherFollower);
        assertThat(flood()).as("confirms").isGreaterThan(2 * MAX_WAITING_BYTES / LARGE_BYTES);
    }

    @Test
    void memoryStaysBoundedWhileARequiredFollowerDoesNotFlush() throws IOException {
        start(3, Map.of("x-quorum-initial-group-size", 2));
        faults.stallDisk(follower);
        assertThat(flood()).as("confirms").isLessThan(2 * MAX_WAITING_BYTES / LARGE_BYTES);
    }

    /**
     * Publishes as fast as the leader accepts, while a consumer acknowledges everything; returns the number of
     * confirms.
     */
    private long flood() {
        QueueClient publisher = cluster.connect(leader, queue);
        QueueClient consumer = cluster.connect(leader, queue).consume(100);
        for (int i = 0; i < 250 && publisher.confirmed.size() * (long) LARGE_BYTES < 2.1 * MAX_WAITING_BYTES; i++) {
            for (int burst = publisher.isBlocked() ? 0 : 15; burst > 0; burst--) {
                publisher.publish(LARGE_BYTES, true);
            }
            cluster.tick(5);
            consumer.ackAll();
            assertThat(cluster.brokers.links().unsentBytes(leader.place())).isLessThan(MAX_WAITING_BYTES);
        }
        return publisher.confirmed.size();
    }

    @Test
    void aFollowerWhoseProcessEndsIsRemovedAtOnce() throws IOException {
        start(3);
        faults.crash(otherFollower);
        assertThat(millisUntil("the confirm", send(leader)::isAnswered)).isLessThan(400);
    }

    @Test
    void oneFollowerWithAFullDiskLeavesTheInSyncSetAndTwoBlockPublishers() throws IOException {
        start(3);
        QueueClient publisher = cluster.connect(leader, queue);
        faults.fillDisk(follower);
        fillSegments(publisher);
        awaitConfirms(publisher);
        assertThat(isInSync(follower)).isFalse();
        faults.fillDisk(otherFollower);
        fillSegments(publisher);
        cluster.run(2_000);
        publisher.publish(1);
        expectNoAnswer(publisher, 40_000);
        assertThat(publisher.isBlocked()).isTrue();
        faults.healDisk(otherFollower);
        awaitConfirms(publisher);
    }

    private void fillSegments(QueueClient publisher) {
        for (int i = 0; i < 8; i++) {
            publisher.publish(LARGE_BYTES, true);
            cluster.run(60);
        }
    }

    @Test
    void aLeaderWithAStalledDiskTransfersLeadership() throws IOException {
        start(3);
        faults.stallDisk(leader);
        QueueClient publisher = send(follower);
        assertThat(millisUntil("the hand-over", () -> cluster.leader(queue) != leader))
                .isBetween(2_000L, 3_500L);
        awaitConfirms(publisher);
    }

    @Test
    void theFollowerThatLeadsTheFewestQueuesReplacesAKilledLeaderAtOnce() throws IOException {
        start(3);
        publish(follower, 1);
        faults.crash(leader);
        assertThat(millisUntil("the confirm", send(follower)::isAnswered)).isLessThan(700);
        assertThat(cluster.leader(queue)).isSameAs(follower);
        assertThat(isInSync(leader)).isFalse();
    }

    @Test
    void aSilentLeaderIsReplacedAfterTwoSeconds() throws IOException {
        start(3);
        faults.pause(leader);
        assertThat(millisUntil("the confirm", send(follower)::isAnswered)).isBetween(1_700L, 4_000L);
    }

    @Test
    void aLeaderThatIsCutOffConfirmsNothingAndStopsServing() throws IOException {
        start(3);
        publish(leader, 1);
        faults.isolate(leader);
        expectNoAnswer(send(leader), 2_000);
        QueueClient consumer = cluster.connect(leader, queue).consume(1);
        cluster.run(5_000);
        assertThat(consumer.deliveries).isEmpty();
    }

    @Test
    void aQueueKeepsServingWhileTheCatalogHasNoMajority() throws IOException {
        start(5, Map.of("x-quorum-initial-group-size", 2));
        bystanders().forEach(faults::crash);
        cluster.run(10_000);
        List<String> names = publish(follower, 3);
        assertThat(hold(follower, 3).received()).isEqualTo(names);
    }

    @Test
    void aNewNodeReplacesAWipedOne() throws IOException {
        start(3);
        List<String> names = publish(leader, 10);
        faults.wipe(leader);
        ClusteredNode added = cluster.add(node -> {});
        faults.healAll();
        cluster.await("three replicas", () -> isInSync(added) && cluster.isSettled(queue));
        assertThat(cluster.flushed(queue, added)).containsExactlyElementsOf(names);
        assertThat(queue.replicas()).hasSize(3);
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aDamagedRecordOfTheLeaderIsFetchedFromAFollower() throws IOException {
        start(3);
        List<String> names = publishAndDamageSecond(List.of(leader));
        assertThat(hold(follower, 3).received()).isEqualTo(names);
        cluster.await("the new record", () -> cluster.flushed(queue, leader).containsAll(names));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aRecordThatOnlyOneFollowerCanReadIsFetchedFromIt() throws IOException {
        start(3);
        List<String> names = publishAndDamageSecond(List.of(leader, follower));
        assertThat(hold(follower, 3).received()).isEqualTo(names);
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void theQueueWaitsForTheOnlyReplicaThatCanReadARecord() throws IOException {
        start(3);
        List<String> names = publishAndDamageSecond(List.of(leader, follower));
        faults.crash(otherFollower);
        QueueClient consumer = cluster.connect(follower, queue).consume(3);
        cluster.run(1_000);
        assertThat(cluster.flushed(queue, otherFollower)).containsAll(names);
        faults.start(otherFollower);
        cluster.await("all three", 30_000, () -> consumer.received().containsAll(names));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aNewReplicaIsNotInSyncWithoutARecordThatTheLeaderCannotRead() throws IOException {
        start(3);
        faults.crash(follower);
        List<String> names = publishAndDamageSecond(List.of(leader));
        faults.crash(otherFollower);
        cluster.connect(leader, queue).consume(3);
        cluster.await(
                "the quarantine",
                () -> !leader.broker().storage().messages().damaged().isEmpty());
        faults.start(follower);
        cluster.run(5_000); // The cluster checks that no replica in sync lacks a confirmed message.
        faults.start(otherFollower);
        cluster.await(
                "all three", 30_000, () -> cluster.flushed(queue, follower).containsAll(names));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aRecordThatNoReplicaCanReadIsQuarantined() throws IOException {
        start(3);
        List<String> names = publishAndDamageSecond(cluster.nodes());
        queue.release(names.get(1));
        assertThat(hold(follower, 2).received()).containsExactly(names.get(0), names.get(2));
        assertThat(leader.broker().storage().messages().damaged()).hasSize(1);
    }

    private List<String> publishAndDamageSecond(List<ClusteredNode> nodes) {
        List<String> names = List.of(
                publish(leader, 1).get(0),
                publish(leader, 1).get(0),
                publish(leader, 1).get(0));
        leader.broker().pageOut();
        cluster.run(100);
        assertThat(nodes).allMatch(node -> faults.damage(node, names.get(1)));
        return names;
    }

    @Test
    void anOperatorForcesALeaderWhenAllReplicasInSyncAreGone() throws IOException {
        start(5);
        List<String> kept = publish(leader, 2);
        faults.crash(follower);
        publish(leader, 1).forEach(queue::release);
        faults.wipe(leader);
        faults.wipe(otherFollower);
        faults.healAll();
        assertThat(queue.set().hasLeader()).isFalse();
        queue.expectForcedLeader();
        cluster.command(follower, new Command.ForceLeader(VHOST, queue.name, follower.id()));
        assertThat(hold(follower, 2).received()).isEqualTo(kept);
    }
}
