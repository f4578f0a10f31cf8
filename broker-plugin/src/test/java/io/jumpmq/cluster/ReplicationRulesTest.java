package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.store.SimulatedDisks;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules that keep confirmed messages safe. Each test fails if its rule is removed. */
class ReplicationRulesTest extends ReplicationScenario {
    /** A wait that is too short for a slow follower to be removed from the in-sync set. */
    private static final long MOMENT_MILLIS = 300;

    // A record is safe when every replica in sync has flushed it, provided that the in-sync set has its minimum size.

    @Test
    void aConfirmWaitsForEveryFollowerInSync() throws IOException {
        start(3);
        faults.stallDisk(follower);
        QueueClient publisher = send(leader);
        expectNoAnswer(publisher, MOMENT_MILLIS);
        faults.healDisk(follower);
        awaitConfirms(publisher);
    }

    @Test
    void aConfirmWaitsForTheLeadersOwnFlush() throws IOException {
        start(3);
        faults.stallDisk(leader);
        expectNoAnswer(send(follower), MOMENT_MILLIS);
    }

    @Test
    void aConfirmWaitsForAFlushAlsoWhenTheStoreSyncsAtIntervals() throws IOException {
        start(3, Map.of(), node -> node.flushEvery(Duration.ofHours(1)));
        for (ClusteredNode node : List.of(leader, follower)) {
            node.store().holdFlushes(true);
            QueueClient publisher = send(leader);
            expectNoAnswer(publisher, MOMENT_MILLIS);
            node.store().holdFlushes(false);
            awaitConfirms(publisher);
        }
    }

    @Test
    void nothingIsConfirmedWhileTooFewReplicasAreInSync() throws IOException {
        start(3);
        for (ClusteredNode node : cluster.followers(queue)) {
            faults.stallDisk(node);
            cluster.command(leader, new Command.RenewReplicas(node.id()));
        }
        assertThat(queue.set().inSync()).containsExactly(leader.id());
        expectNoAnswer(send(leader), 1_000);
    }

    // A confirm, purge-ok and commit-ok mean that their records are safe.

    @Test
    void anUnflushedMessageIsConfirmedWhenItIsAcknowledgedButNotWhenItIsDelivered() throws IOException {
        start(3);
        cluster.followers(queue).forEach(faults::stallDisk);
        QueueClient publisher = send(leader);
        QueueClient consumer = hold(leader, 1);
        expectNoAnswer(publisher, 1_000);
        consumer.ackAll();
        awaitConfirms(publisher);
    }

    @Test
    void aPurgeAndTheConfirmsOfPurgedMessagesWaitUntilTheyAreSafe() throws IOException {
        start(3);
        publish(leader, 3);
        cluster.followers(queue).forEach(faults::stallDisk);
        QueueClient publisher = send(leader);
        cluster.run(100);
        QueueClient purger = cluster.connect(leader, queue);
        purger.purge();
        expectNoAnswer(purger, 1_000);
        assertThat(publisher.isAnswered()).isFalse();
        cluster.followers(queue).forEach(faults::healDisk);
        awaitAnswerAndExpectEmptyReplicas(purger);
    }

    @Test
    void aCommitWaitsUntilItsAcknowledgementsAreSafe() throws IOException {
        start(3);
        for (ClusteredNode node : List.of(leader, follower)) {
            publish(leader, 3);
            QueueClient consumer = hold(node, 3);
            cluster.followers(queue).forEach(faults::stallDisk);
            consumer.commitAcks();
            expectNoAnswer(consumer, MOMENT_MILLIS);
            cluster.followers(queue).forEach(faults::healDisk);
            awaitAnswerAndExpectEmptyReplicas(consumer);
            consumer.close();
        }
    }

    private void awaitAnswerAndExpectEmptyReplicas(QueueClient client) {
        cluster.await("the answer", client::isAnswered);
        assertThat(cluster.nodes())
                .filteredOn(this::isInSync)
                .allMatch(node -> cluster.flushed(queue, node).isEmpty());
    }

    // Only a replica in sync may lead, and each change or restart of the leader takes a new epoch.

    @Test
    void aReplicaOutOfSyncDoesNotLead() throws IOException {
        start(5);
        dropBehind(follower);
        faults.crash(leader);
        faults.crash(otherFollower);
        faults.healDisk(follower);
        cluster.run(10_000);
        assertThat(cluster.leader(queue)).isNotSameAs(follower);
    }

    @Test
    void aRestartedLeaderTakesANewEpoch() throws IOException {
        start(5, Map.of("x-quorum-initial-group-size", 2));
        long epoch = queue.set().epoch();
        faults.crash(follower);
        faults.crash(leader);
        startAll();
        assertThat(queue.set().leader())
                .isEqualTo(cluster.leader(queue).broker().broker().incarnation());
        assertThat(queue.set().epoch()).isGreaterThan(epoch);
    }

    // The leader stops waiting for a follower only when the catalog has applied its removal from the in-sync set. But
    // it starts waiting for one as soon as it proposes its addition.

    @Test
    void theLeaderWaitsForAFollowerUntilItsRemovalIsApplied() throws IOException {
        start(5);
        bystanders().forEach(faults::crash);
        faults.crash(otherFollower);
        expectNoAnswer(send(leader), 10_000);
        assertThat(isInSync(otherFollower)).isTrue();
    }

    /**
     * Otherwise the remaining follower could hold confirmed messages without knowing that the other one has left the
     * in-sync set. If the leader were then restored from a backup, neither of the two would know of that removal.
     */
    @Test
    void aRemovalFromTheInSyncSetCountsOnlyOnceAMajorityOfReplicasHasFlushedIt() throws IOException {
        start(5);
        ClusteredNode catalogLeader = bystanders().get(0);
        var unused = catalogLeader.cluster().transferLeadership(catalogLeader.id());
        cluster.await("the catalog's new leader", () -> cluster.brokers.leader() == catalogLeader);
        publish(leader, 1);
        faults.cut(catalogLeader, follower);
        faults.crash(otherFollower);
        QueueClient publisher = send(leader);
        cluster.await("the removal", () -> !isInSync(otherFollower));
        expectNoAnswer(publisher, 300);
        faults.healNetwork();
        awaitConfirms(publisher);
    }

    /** During a move, two nodes replicate while the other three, a majority of the catalog's voters, are paused. */
    @Test
    void theLeaderWaitsForAFollowerOnceItHasProposedItsAddition() throws IOException {
        cluster.start(5, node -> {});
        leader = cluster.nodes().get(0);
        follower = cluster.nodes().get(1);
        queue = cluster.declare(leader, "q", Map.of());
        faults.stallDisk(follower);
        cluster.command(leader, new Command.MoveQueue(VHOST, queue.name, follower.id()));
        bystanders().forEach(faults::pause);
        faults.healDisk(follower);
        cluster.run(MOMENT_MILLIS);
        faults.stallDisk(follower);
        QueueClient publisher = send(leader);
        expectNoAnswer(publisher, 200);
        bystanders().forEach(faults::resume);
        cluster.await("the addition that was proposed", 500, () -> isInSync(follower));
    }

    @Test
    void aFollowerRejoinsTheInSyncSetOnlyWhenItHasFlushedAllSafeRecords() throws IOException {
        start(3, Map.of(), node -> node.flushEvery(Duration.ofHours(1)));
        dropBehind(follower);
        faults.healDisk(follower);
        cluster.run(1_000);
        follower.store().holdFlushes(true);
        for (int i = 0; i < 15; i++) {
            publish(leader, 1);
            cluster.run(1_000);
            assertThat(isInSync(follower)).isFalse();
        }
        follower.store().holdFlushes(false);
    }

    // Slowness never shrinks the in-sync set below the minimum.

    @Test
    void aSlowFollowerStaysInSyncIfTheMajorityNeedsIt() throws IOException {
        start(3);
        dropBehind(follower);
        faults.stallDisk(otherFollower);
        expectNoAnswer(send(leader), 10_000);
        assertThat(queue.set().inSync()).containsExactlyInAnyOrder(leader.id(), otherFollower.id());
    }

    // A node acts on an epoch only after flushing it, and then accepts no records from older epochs.

    @Test
    void aNewLeaderDeliversOnlyAfterItHasFlushedItsEpoch() throws IOException {
        start(3, Map.of(), node -> node.flushEvery(Duration.ofHours(1)));
        publish(leader, 1);
        follower.store().holdFlushes(true);
        faults.crash(leader);
        awaitFailover();
        assertThat(cluster.leader(queue)).isSameAs(follower);
        QueueClient consumer = cluster.connect(follower, queue).consume(1);
        cluster.run(1_500);
        assertThat(consumer.deliveries).isEmpty();
        follower.store().holdFlushes(false);
        cluster.await("the delivery", () -> !consumer.deliveries.isEmpty());
    }

    @Test
    void followersAcceptNoRecordsFromADeposedLeader() throws IOException {
        start(3);
        cluster.followers(queue).forEach(node -> faults.cut(leader, node));
        cluster.followers(queue).forEach(node -> faults.cut(node, leader));
        QueueClient publisher = cluster.connect(leader, queue);
        String late = publisher.publish(0, true);
        cluster.run(100);
        faults.pause(leader);
        awaitFailover();
        publish(follower, 1);
        faults.healNetwork();
        cluster.run(MOMENT_MILLIS);
        assertThat(cluster.flushed(queue, follower)).doesNotContain(late);
        assertThat(cluster.flushed(queue, otherFollower)).doesNotContain(late);
    }

    // A new leader treats nothing as safe until the replicas in sync have compared their logs with its own, and have
    // flushed what they lacked.

    @Test
    void aNewLeaderConfirmsAnInheritedMessageOnlyWhenItsFollowersHaveIt() throws IOException {
        start(3);
        faults.stallDisk(otherFollower);
        faults.cut(leader, otherFollower);
        QueueClient publisher = send(follower);
        cluster.await(
                "one follower has it",
                300,
                () -> !cluster.flushed(queue, follower).isEmpty());
        faults.crash(leader);
        awaitFailover();
        assertThat(cluster.leader(queue)).isSameAs(follower);
        expectNoAnswer(publisher, 5_000);
        faults.healDisk(otherFollower);
        awaitConfirms(publisher);
    }

    // A replica that may have lost data leaves the in-sync set, and the catalog treats it as a new copy.

    @Test
    void aLeaderThatLostMessagesInAStoreRepairDoesNotDestroyTheFollowersCopies() throws IOException {
        start(3);
        String lost = publish(leader, 1).get(0);
        publish(leader, 1);
        cluster.nodes().forEach(faults::crash);
        assertThat(faults.damage(leader, lost)).isTrue();
        faults.repair(leader);
        for (ClusteredNode node : cluster.nodes()) {
            faults.start(node);
        }
        cluster.await(
                "the repaired node has the message again",
                () -> cluster.flushed(queue, leader).contains(lost));
        assertThat(queue.set().replicaOn(leader.id()).generation()).isGreaterThan(1);
    }

    // A replica that has restarted leads only if its log is at least as new as those of the other restarted replicas.

    @Test
    void aLeaderRestoredFromARecentImageDoesNotDestroyLaterMessages() throws IOException {
        start(3);
        publish(leader, 1);
        cluster.run(1_200);
        SimulatedDisks image = imageOf(leader);
        restoreAndExpect(leader, image, publish(follower, 2));
    }

    @Test
    void aReplicaRestoredWithMoreMessagesThanTheOthersDoesNotDestroyLaterOnes() throws IOException {
        start(3);
        for (ClusteredNode node : cluster.nodes()) {
            publish(node, 3);
            SimulatedDisks image = imageOf(node);
            QueueClient consumer = hold(node, 2);
            consumer.commitAcks();
            cluster.await("the commit", consumer::isAnswered);
            consumer.close();
            restoreAndExpect(node, image, publish(node, 1));
        }
    }

    @Test
    void aRestoredReplicaDoesNotBringBackAcknowledgedMessages() throws IOException {
        start(3);
        for (ClusteredNode node : cluster.nodes()) {
            publish(node, 2);
            QueueClient consumer = hold(cluster.leader(queue), 2);
            cluster.run(1_500);
            SimulatedDisks image = imageOf(node);
            consumer.ackAll();
            cluster.await("the deletions", this::areAllEmpty);
            restoreAndExpect(node, image, List.of());
            assertThat(areAllEmpty()).isTrue();
        }
    }

    private boolean areAllEmpty() {
        return cluster.nodes().stream().allMatch(node -> stored(node).isEmpty());
    }

    @Test
    void aLeaderThatIsRestoredFromAnEarlierRunDoesNotDestroyLaterMessages() throws IOException {
        start(3);
        cluster.nodes().forEach(faults::crash);
        SimulatedDisks image = imageOf(leader);
        startAll();
        restoreAndExpect(leader, image, publish(follower, 2));
    }

    @Test
    void aRestartedReplicaWaitsForTheOnlyOtherOneThatWasInSync() throws IOException {
        start(3);
        faults.crash(otherFollower);
        cluster.await("the removal", () -> !isInSync(otherFollower) && follower.isLogCoveredBy(leader));
        SimulatedDisks image = imageOf(leader);
        List<String> later = publish(leader, 1);
        faults.crash(follower);
        faults.crash(leader);
        faults.restore(leader, image);
        faults.start(leader);
        faults.start(otherFollower);
        cluster.await("the starts", () -> leader.hasBegun() && otherFollower.hasBegun());
        expectNoAnswer(send(leader), 5_000);
        startAll();
        assertThat(cluster.flushed(queue, leader)).containsAll(later);
    }

    @Test
    void aRestartedMajorityServesAfterAPowerLossOfAllNodes() throws IOException {
        start(3);
        publish(leader, 3);
        cluster.nodes().forEach(faults::crash);
        faults.start(follower);
        faults.start(otherFollower);
        cluster.await("the start", follower::hasBegun);
        publish(follower, 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestartedInSyncReplicaAndAStaleOneServeTheQueueAfterFiveSeconds(boolean wasLeader) throws IOException {
        start(3);
        faults.crash(otherFollower);
        List<String> names = publish(leader, 3);
        faults.crash(leader);
        faults.crash(follower);
        faults.start(wasLeader ? leader : follower);
        faults.start(otherFollower);
        cluster.await("the start", otherFollower::hasBegun);

        QueueClient publisher = send(otherFollower);
        assertThat(millisUntil("the confirm", () -> !publisher.confirmed.isEmpty()))
                .isBetween(5_000L, 9_000L);
        assertThat(hold(otherFollower, 3).received()).isEqualTo(names);
    }

    private SimulatedDisks imageOf(ClusteredNode node) {
        return faults.image(node, new SplittableRandom(1));
    }

    private void restoreAndExpect(ClusteredNode node, SimulatedDisks image, List<String> later) throws IOException {
        cluster.nodes().forEach(faults::crash);
        faults.restore(node, image);
        cluster.run(3_000);
        startAll();
        assertThat(cluster.flushed(queue, node)).containsAll(later);
    }

    private void startAll() throws IOException {
        faults.healAll();
        cluster.await("the starts", () -> cluster.nodes().stream().allMatch(ClusteredNode::hasBegun));
        cluster.await("all replicas in sync", () -> cluster.isSettled(queue));
    }

    // No position is assigned twice.

    @Test
    void aNewLeaderDoesNotReuseAPositionThatOnlyTheOldOneKnew() throws IOException {
        start(3);
        faults.isolate(leader);
        send(leader);
        cluster.await(
                "the old leader has it", () -> !cluster.flushed(queue, leader).isEmpty());
        faults.crash(leader);
        awaitFailover();
        publish(follower, 1);
        assertThat(lastPosition(follower)).isGreaterThan(lastPosition(leader));
    }

    @Test
    void aLeaderTakesANewEpochBeforeItsPositionsRunOut() throws IOException {
        start(3);
        ReplicaSet set = queue.set();
        QueueRegistry registry = leader.broker().broker().queues();
        QueueLeader running = registry.localQueue(set.site().id());
        Loop loop = registry.loopOf(leader.broker().vhost().queue(queue.name));
        loop.submit(running::continueFrom, set.lastPosition() - 1_000);
        publish(leader, 1);
        cluster.await("a new epoch", 5_000, () -> queue.set().epoch() > set.epoch());
        cluster.run(MOMENT_MILLIS);
        publish(follower, 1);
        assertThat(cluster.leader(queue)).isSameAs(leader);
        assertThat(lastPosition(leader)).isGreaterThanOrEqualTo(queue.set().firstPosition());
    }

    private long lastPosition(ClusteredNode node) {
        List<Stored> messages = stored(node);
        return messages.get(messages.size() - 1).position();
    }
}
