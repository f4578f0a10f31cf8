package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests of a node that is restored from a backup that lacks entries of the catalog's log. A node is <i>marked</i> if
 * the operator has run {@code store mark-restored} on it.
 */
@Tag("slow")
class RestoredNodeTest extends ReplicationScenario {
    private ClusteredNode restored;
    private ClusteredNode stale;
    private ClusteredNode complete;
    private List<String> later;

    /**
     * Sets up three nodes: {@code stale} crashes and misses the later messages, {@code restored} is reset to a backup
     * from before that crash, and only {@code complete} has everything. Afterwards all three are down.
     */
    private void restoreBesideAStaleNode(boolean staleLedTheCatalog) throws IOException {
        start(3);
        restored = leader;
        stale = cluster.nodes().get(staleLedTheCatalog ? 0 : 2);
        complete = cluster.nodes().get(staleLedTheCatalog ? 2 : 0);
        assertThat(cluster.brokers.leader()).isSameAs(cluster.nodes().get(0));
        SimulatedDisks image = imageOf(restored);
        faults.crash(stale);
        cluster.await("the removal", () -> !isInSync(stale));
        later = publish(restored, 3);
        cluster.run(1_000);
        faults.crash(complete);
        faults.crash(restored);
        faults.restore(restored, image);
        cluster.run(3_000);
    }

    private SimulatedDisks imageOf(ClusteredNode node) {
        return faults.image(node, new SplittableRandom(1));
    }

    private void startMarked(ClusteredNode node) throws IOException {
        node.disks().markRestored();
        faults.start(node);
    }

    private void expectNoLeader() {
        cluster.run(15_000);
        assertThat(cluster.brokers.leader()).isNull();
    }

    private void awaitStarts(ClusteredNode... nodes) {
        cluster.await("the starts", () -> List.of(nodes).stream().allMatch(ClusteredNode::hasBegun));
    }

    private static String alarms(ClusteredNode node) {
        return node.cluster().members().stream()
                .flatMap(member -> member.alarms().stream())
                .toList()
                .toString();
    }

    private void restartCatalogLeader() throws IOException {
        ClusteredNode former = cluster.brokers.leader();
        faults.crash(former);
        faults.start(former);
        awaitStarts(former);
    }

    private void change(ClusteredNode node, String name) {
        cluster.command(node, new Command.CreateVhost(name, "", Set.of()));
    }

    @Test
    void aMarkedNodeFormsNoMajorityWithAStaleOne() throws IOException {
        restoreBesideAStaleNode(false);
        startMarked(restored);
        faults.start(stale);
        expectNoLeader();
        assertThat(alarms(stale)).contains("does not vote before it has heard from " + complete.name() + ".");

        faults.crash(restored);
        faults.start(restored);
        expectNoLeader();

        faults.start(complete);
        awaitStarts(restored, stale, complete);
        cluster.await("all replicas in sync", () -> cluster.isSettled(queue));
        assertThat(cluster.flushed(queue, stale)).containsAll(later);
    }

    @Test
    void aMarkedNodeDoesNotVoteForANodeWhoseLogIsOlderThanOneThatItHasHeardOf() throws IOException {
        restoreBesideAStaleNode(false);
        startMarked(restored);
        faults.isolate(stale);
        faults.start(complete);
        cluster.run(3_000);
        faults.crash(complete);
        faults.healNetwork();
        faults.start(stale);
        expectNoLeader();
    }

    @Test
    void aMarkedNodeDoesNotHelpAFormerLeaderToCommit() throws IOException {
        start(3);
        ClusteredNode former = cluster.brokers.leader();
        complete = cluster.nodes().get(2);
        SimulatedDisks image = imageOf(leader);
        faults.pause(former);
        cluster.run(8_000);
        change(complete, "later");
        faults.crash(complete);
        faults.crash(leader);
        faults.restore(leader, image);
        startMarked(leader);
        faults.resume(former);
        expectNoLeader();
        assertThat(leader.hasBegun()).isFalse();
    }

    @Test
    void aMarkedNodeCatchesUpFromAMajorityAndThenVotesAgain() throws IOException {
        start(5);
        SimulatedDisks image = imageOf(leader);
        change(leader, "later");
        faults.crash(cluster.nodes().get(4));
        faults.crash(leader);
        faults.restore(leader, image);
        cluster.run(3_000);
        startMarked(leader);
        awaitStarts(leader);

        faults.crash(cluster.nodes().get(0));
        faults.crash(leader);
        faults.start(leader);
        awaitStarts(leader);
    }

    @Test
    void aWholeClusterIsRestoredToItsNewestCopyThoughThatStartsLast() throws IOException {
        start(3);
        List<String> before = publish(leader, 3);
        List<SimulatedDisks> images = new ArrayList<>();
        for (ClusteredNode node : cluster.nodes()) {
            change(node, "before-" + node.name());
            images.add(imageOf(node));
        }
        cluster.nodes().forEach(faults::crash);
        cluster.run(3_000);
        for (ClusteredNode node : cluster.nodes()) {
            expectNoLeader();
            faults.restore(node, images.remove(0));
            startMarked(node);
        }
        awaitStarts(cluster.nodes().toArray(ClusteredNode[]::new));
        assertThat(leader.broker().broker().catalog().vhost("before-n3")).isNotNull();
        assertThat(cluster.flushed(queue, leader)).containsAll(before);
    }

    /**
     * The up-to-date node runs just long enough to tell the restored nodes how far its Raft log reaches. So they can
     * elect a catalog leader without it, but the queue must still wait for its replica.
     */
    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aMajorityOfRestoredReplicasWaitsForTheUpToDateOne(boolean restartsAgain) throws IOException {
        start(3);
        List<ClusteredNode> lost = List.of(leader, follower);
        List<SimulatedDisks> images = lost.stream().map(this::imageOf).toList();
        later = publish(leader, 3);
        faults.crash(otherFollower);
        lost.forEach(faults::crash);
        cluster.run(8_000);
        for (ClusteredNode node : lost) {
            faults.restore(node, images.get(lost.indexOf(node)));
            startMarked(node);
        }
        faults.start(otherFollower);
        cluster.await("the reports", () -> cluster.brokers.leader() != null);
        faults.crash(otherFollower);
        awaitStarts(leader, follower);
        if (restartsAgain) {
            faults.crash(follower);
            faults.start(follower);
            awaitStarts(follower);
        }
        cluster.run(3_000);

        faults.start(otherFollower);
        cluster.await("all replicas in sync", () -> cluster.isSettled(queue));
        assertThat(cluster.flushed(queue, leader)).containsAll(later);
    }

    @Test
    void aNodeThatMissedManyElectionsRejoinsAndANewNodeJoins() throws IOException {
        start(3);
        faults.crash(otherFollower);
        for (int i = 0; i < 35; i++) {
            cluster.await("a leader", () -> cluster.brokers.leader() != null);
            restartCatalogLeader();
        }
        faults.start(otherFollower);
        awaitStarts(otherFollower, cluster.add(node -> {}));
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void forgettingALostNodeEndsARestoredNodesWaitForIt(boolean asksTheRestoredNode) throws IOException {
        start(3);
        publish(leader, 3);
        cluster.nodes().forEach(faults::crash);
        faults.wipe(otherFollower);
        startMarked(leader);
        faults.start(follower);
        expectNoLeader();

        CompletableFuture<Void> answer =
                (asksTheRestoredNode ? leader : follower).cluster().forget(otherFollower.id());
        cluster.await("the answer", answer::isDone);
        assertThat(answer).isCompleted();
        awaitStarts(leader, follower);
    }

    /**
     * The restored and the stale node continue the catalog's log without the up-to-date node, so the two logs diverge.
     * The parameters make that harder to detect. If the stale node led the catalog, both logs have the same Raft terms.
     * After many changes, a snapshot has replaced the entries that differ. After many elections, the recent ones that
     * nodes normally exchange no longer reach back to those entries.
     */
    @ParameterizedTest
    @CsvSource({"false, 0, 0", "false, 150, 0", "true, 0, 0", "true, 150, 0", "true, 150, 35"})
    @ExpectedLog("its log differs")
    void afterAnUnmarkedRestoreTheUpToDateNodeStopsAndKeepsItsMessages(
            boolean staleLedTheCatalog, int changes, int elections) throws IOException {
        restoreBesideAStaleNode(staleLedTheCatalog);
        long storeId = queue.set().replicaOn(complete.id()).storeId();
        cluster.queues().forEach(cluster::giveUp);
        cluster.brokers.invariants().suspend();
        faults.start(restored);
        faults.start(stale);
        awaitStarts(restored, stale);
        for (int i = 0; i < changes; i++) {
            change(stale, "other-" + i);
        }
        for (int i = 0; i < elections; i++) {
            restartCatalogLeader();
        }

        for (int starts = 0; starts < 2; starts++) {
            faults.start(complete);
            cluster.run(5_000);
            assertThat(alarms(stale)).containsOnlyOnce("its log differs from the leader's");
            assertThat(complete.clusterNode().fitness().fault()).contains("its log differs from the leader's");
            assertThat(stale.clusterNode().fitness().fault()).isEmpty();
            assertThat(stale.cluster().members())
                    .as("so that operators can inspect it")
                    .allMatch(MemberState::isReachable);
            assertThat(complete.cluster().members()).noneMatch(member -> member.role() == MemberState.Role.LEARNER);
            change(stale, "meanwhile-" + starts);
            faults.crash(complete);
        }

        assertThat(complete.disks().repairReport()).last().asString().contains("save the messages of all its queues");
        Simulation alone = Simulation.inOrder(0);
        SimulatedNode standalone =
                new SimulatedNode(alone, complete.disks().open(alone), SimulatedStore.shape(1 << 20));
        alone.advance(1_000);
        assertThat(standalone.broker().catalog().vhost(VHOST).queue("q").site().id())
                .isEqualTo(storeId);
        assertThat(standalone.broker().queues().localQueue(storeId).figures().ready())
                .isEqualTo(later.size());
        faults.wipe(complete);
    }
}
