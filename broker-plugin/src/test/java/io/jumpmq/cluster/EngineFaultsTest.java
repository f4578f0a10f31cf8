package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.testing.ExpectedLog;
import io.microraft.MembershipChangeMode;
import io.microraft.impl.log.SnapshotChunkCollector;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * The shortest known scenarios of MicroRaft's safety faults. Where {@link EngineGuard} prevents a fault, the scenario
 * runs with and without that workaround. The other faults are fixed in MicroRaft 0.9, and these tests catch a
 * regression.
 */
class EngineFaultsTest {
    private static final SimulatedRaftNetwork.Kind WAITING = new SimulatedRaftNetwork.Kind(true, true);

    @Test
    void responseOfAnEarlierTermIsNotCounted() {
        SimulatedCluster cluster = new SimulatedCluster(5, 1000, new SplittableRandom(1), WAITING, Flaw.none());
        SimulatedRaftNode first = cluster.awaitLeader();
        List<SimulatedRaftNode> others =
                cluster.nodes().stream().filter(node -> node != first).toList();
        SimulatedRaftNode late = others.get(0);
        cluster.run(1000);

        // One follower has the leader's new entries, and its answers are delayed for long.
        others.subList(1, 4).forEach(node -> cluster.network().cutBoth(first.name(), node.name()));
        cluster.network().cut(late.name(), first.name());
        append(first, 1, 20);
        cluster.run(1500);

        // The other three nodes elect a new leader. Its log then replaces the new entries of the old leader and of that
        // follower.
        others.subList(1, 4).forEach(node -> cluster.network().cutBoth(late.name(), node.name()));
        cluster.network().cut(first.name(), late.name());
        SimulatedRaftNode second = cluster.await(node -> others.contains(node) && node.isLeader());
        others.subList(1, 4).forEach(node -> cluster.network().mendBoth(first.name(), node.name()));
        others.subList(1, 4).forEach(node -> cluster.network().mendBoth(late.name(), node.name()));
        cluster.run(5000);

        // The first node leads again, one follower has its new entries, and the old answers arrive.
        second.transferLeadership(first.name());
        cluster.await(node -> node == first && node.isLeader());
        cluster.run(1000);
        List<SimulatedRaftNode> far =
                others.stream().filter(node -> node != others.get(3)).toList();
        far.forEach(node -> cluster.network().cut(first.name(), node.name()));
        far.forEach(node -> cluster.network().cutBoth(others.get(3).name(), node.name()));
        append(first, 2, 10);
        cluster.run(100);
        cluster.network().mend(late.name(), first.name());
        cluster.run(100);
        cluster.network().isolate(first.name());
        cluster.await(node -> far.contains(node) && node.isLeader());
    }

    @Test
    void theWorkaroundKeepsTwoOfFourVotersFromCommitting() {
        assertThatThrownBy(() -> halfOfFourVoters(EnumSet.of(Flaw.HALF_COMMITS)))
                .hasMessageContaining("lacks entry");
        halfOfFourVoters(Flaw.none());
    }

    private static void halfOfFourVoters(Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(4, 1000, new SplittableRandom(1), WAITING, flaws);
        SimulatedRaftNode first = cluster.awaitLeader();
        List<SimulatedRaftNode> others =
                cluster.nodes().stream().filter(node -> node != first).toList();
        cluster.run(1500);

        // The leader is cut off, and starts to remove a member.
        cluster.network().isolate(first.name());
        first.change(others.get(0).name(), MembershipChangeMode.REMOVE_MEMBER);

        // The others elect a second leader. It and its one remaining follower are half of the four voters.
        SimulatedRaftNode second = cluster.await(node -> others.contains(node) && node.isLeader());
        SimulatedRaftNode voter = others.stream()
                .filter(node -> node != second && node != others.get(0))
                .findFirst()
                .orElseThrow();
        cluster.network().isolate(voter.name());
        append(second, 2, 5);
        cluster.run(1000);

        // The first leader counts only three voters, because of the removal that it began. So one vote besides its own
        // elects it again, although those two are only the other half of the four.
        cluster.network().mendBoth(first.name(), voter.name());
        cluster.await(node -> node == first && node.isLeader());
    }

    @Test
    void aNonVoterCanWinWithItsOwnVoteUnlessItsVoteRequestsAreDropped() {
        assertThatThrownBy(() -> candidateThatIsNoVoter(EnumSet.of(Flaw.LEADER_LEAVES, Flaw.STRANGE_CANDIDATES)))
                .hasMessageContaining("another operation at Position[index=3, term=2]");
        candidateThatIsNoVoter(EnumSet.of(Flaw.LEADER_LEAVES));
    }

    private static void candidateThatIsNoVoter(Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(4, 1000, new SplittableRandom(1), WAITING, flaws);
        SimulatedRaftNode leaving = cluster.awaitLeader();
        List<SimulatedRaftNode> others =
                cluster.nodes().stream().filter(node -> node != leaving).toList();
        SimulatedRaftNode informed = others.get(0);
        SimulatedRaftNode voter = others.get(1);
        SimulatedRaftNode voterToo = others.get(2);
        cluster.run(1500);

        // A leader removes itself, and only one of the other three learns of it.
        cluster.network().cutBoth(leaving.name(), voter.name());
        cluster.network().cutBoth(leaving.name(), voterToo.name());
        cluster.network().cut(informed.name(), leaving.name());
        leaving.change(leaving.name(), MembershipChangeMode.REMOVE_MEMBER);
        cluster.run(100);

        // The old leader and the informed node both believe that two votes of the three remaining members suffice. Each
        // counts its own vote and finds one more, although the old leader is not among those three.
        cluster.network().isolate(leaving.name());
        cluster.network().isolate(voterToo.name());
        cluster.run(10_000);
        assertThat(informed.isLeader()).isTrue();
        cluster.network().mendBoth(leaving.name(), voterToo.name());
        cluster.run(10_000);
    }

    @Test
    @ExpectedLog(ExpectedLog.SIMULATED_DISK_FAULT)
    void followerDoesNotAcknowledgeWhatItCouldNotFlush() {
        for (long seed = 1;
                seed <= 20;
                seed++) { // A power loss may or may not lose unflushed data, so the test tries several seeds.
            failedFlush(seed);
        }
    }

    private static void failedFlush(long seed) {
        SimulatedCluster cluster = new SimulatedCluster(3, 1000, new SplittableRandom(seed), WAITING, Flaw.none());
        SimulatedRaftNode leader = cluster.awaitLeader();
        List<SimulatedRaftNode> others =
                cluster.nodes().stream().filter(node -> node != leader).toList();
        SimulatedRaftNode failing = others.get(0);
        cluster.run(1500);

        // An entry is written, the flush fails, and the leader sends it again.
        cluster.network().isolate(others.get(1).name());
        failing.store().failOnceAfter(1);
        append(leader, 1, 1);
        cluster.run(2000);
        assertThat(failing.isUp()).isFalse();
        failing.start();
        cluster.run(2000);
        failing.crash();
        failing.start();

        cluster.network().isolate(leader.name());
        cluster.network().mendBoth(failing.name(), others.get(1).name());
        cluster.await(node -> node != leader && node.isLeader());
    }

    @Test
    void aSecondReadSeesTheCommandsCommittedSinceTheFirst() {
        SimulatedCluster cluster = new SimulatedCluster(3, 1000, new SplittableRandom(1), WAITING, Flaw.none());
        RaftHistory history = new RaftHistory(cluster.invariants());
        SimulatedRaftNode first = cluster.awaitLeader();
        List<SimulatedRaftNode> others =
                cluster.nodes().stream().filter(node -> node != first).toList();
        append(first, 1, 1);
        cluster.run(1500);

        // All messages to the leader are delayed for long, including the answers that its read waits for.
        others.forEach(node -> cluster.network().cut(node.name(), first.name()));
        first.read(history.reader());
        cluster.run(100);
        first.transferLeadership(others.get(0).name());
        SimulatedRaftNode second = cluster.await(node -> others.contains(node) && node.isLeader());
        second.append(new RaftAppend(2, 0), history.appender(new RaftAppend(2, 0)));
        cluster.run(100);
        assertThat(history.seen()).isEqualTo(2);

        assertThat(first.isLeader()).isTrue();
        first.read(history.reader());
        cluster.network().mend(others.get(1).name(), first.name());
        cluster.run(100);
    }

    @Test
    void snapshotChunksOfTwoLeadersGetMixedUnlessStaleChunkRequestsAreDropped() {
        assertThat(installsWholeSnapshot(EnumSet.of(Flaw.STALE_CHUNK_REQUESTS))).isFalse();
        assertThat(installsWholeSnapshot(Flaw.none())).isTrue();
    }

    private static boolean installsWholeSnapshot(Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(3, 30, new SplittableRandom(1), WAITING, flaws);
        SimulatedRaftNode first = cluster.nodes().get(0);
        SimulatedRaftNode second = cluster.nodes().get(1);
        SimulatedRaftNode behind = cluster.nodes().get(2);
        cluster.awaitLeader().transferLeadership(first.name());
        cluster.await(node -> node == first && node.isLeader());
        cluster.run(1500);
        behind.kill();
        append(first, 1, 35);
        cluster.run(3000);

        // The node that is behind asks the first leader for a chunk, and the request is delayed.
        cluster.network().cut(behind.name(), first.name());
        behind.start();
        cluster.await(node -> node == behind && collectsInTermOf(node, first));

        // That request arrives when the second leader has begun to send its own snapshot of the same index.
        first.transferLeadership(second.name());
        cluster.await(node -> node == second && node.isLeader());
        cluster.await(node -> node == behind && collectsInTermOf(node, second));
        cluster.network().cut(behind.name(), second.name());
        cluster.network().mend(behind.name(), first.name());
        cluster.run(100);
        cluster.network().mend();
        cluster.run(10_000);
        assertThat(behind.state().commitIndex()).isEqualTo(second.state().commitIndex());
        return behind.commands().content().equals(second.commands().content());
    }

    private static boolean collectsInTermOf(SimulatedRaftNode node, SimulatedRaftNode leader) {
        SnapshotChunkCollector collector = node.state().snapshotChunkCollector();
        return collector != null
                && collector.getTransferTerm() == leader.state().term();
    }

    private static void append(SimulatedRaftNode node, int client, int count) {
        for (int i = 0; i < count; i++) {
            node.append(new RaftAppend(client, i), RaftAnswer.ignored());
        }
    }
}
