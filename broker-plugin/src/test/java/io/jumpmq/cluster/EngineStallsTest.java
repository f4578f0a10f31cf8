package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.testing.ExpectedLog;
import io.microraft.MembershipChangeMode;
import io.microraft.exception.RaftStoreException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * The shortest known scenarios in which MicroRaft, without JumpMQ's workarounds, stops making progress although a
 * majority is up.
 */
class EngineStallsTest {
    private static final SimulatedRaftNetwork.Kind LOSING = new SimulatedRaftNetwork.Kind(true, false);

    @Test
    void uncommittedEntriesAfterASnapshotAreReplaced() {
        SimulatedCluster cluster = new SimulatedCluster(3, 10, new SplittableRandom(1), LOSING, Flaw.none());
        SimulatedRaftNode first = cluster.awaitLeader();
        List<SimulatedRaftNode> others = others(cluster, first);
        for (int i = 0; i < 9; i++) {
            first.append(new RaftAppend(1, i), RaftAnswer.ignored());
            cluster.run(1500);
        }
        assertThat(first.store().snapshotIndex()).isEqualTo(10);

        cluster.network().isolate(first.name());
        first.append(new RaftAppend(2, 0), RaftAnswer.ignored());
        SimulatedRaftNode second = cluster.await(node -> others.contains(node) && node.isLeader());
        others.stream().filter(node -> node != second).forEach(SimulatedRaftNode::crash);
        cluster.network().mend();
        assertThat(takesCommands(cluster)).isTrue();
    }

    @Test
    void nodeJoinsALeaderWhoseSnapshotsAreCloseTogether() {
        assertThatThrownBy(() -> joinsAfterCloseSnapshots(EnumSet.of(Flaw.LOG_HEAD_MOVES_BACK)))
                .hasMessageContaining("which it has removed");
        assertThat(joinsAfterCloseSnapshots(Flaw.none())).isTrue();
    }

    private static boolean joinsAfterCloseSnapshots(Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(3, 1000, new SplittableRandom(1), LOSING, flaws);
        cluster.nodes().forEach(node -> node.limitLog(5));
        SimulatedRaftNode first = cluster.awaitLeader();
        SimulatedRaftNode second = others(cluster, first).get(0);

        // After a restart the node has no log entries from before its snapshot. But at its next snapshot, MicroRaft
        // would assume that the log still has the last hundred entries.
        appendSlowly(cluster, first, 1, 10);
        second.start();
        appendSlowly(cluster, first, 2, 10);
        first.transferLeadership(second.name());
        cluster.await(node -> node == second && node.isLeader());
        cluster.run(500);

        SimulatedRaftNode joining = cluster.addNode();
        joining.start();
        second.change(joining.name(), MembershipChangeMode.ADD_LEARNER);
        cluster.run(30_000);
        return joining.commands().content().size() == 20;
    }

    private static void appendSlowly(SimulatedCluster cluster, SimulatedRaftNode leader, int client, int count) {
        for (int i = 0; i < count; i++) {
            leader.append(new RaftAppend(client, i), RaftAnswer.ignored());
            cluster.run(500);
        }
    }

    @Test
    void aNodeWithALowerTermButALongerLogCanBeElected() {
        assertThat(behindInTerms(EnumSet.of(Flaw.FORGOTTEN_TERMS))).isFalse();
        assertThat(behindInTerms(Flaw.none())).isTrue();
    }

    private static boolean behindInTerms(Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(3, 1000, new SplittableRandom(1), LOSING, flaws);
        SimulatedRaftNode first = cluster.awaitLeader();
        cluster.run(1500);

        // A candidate is cut off before any node hears of it, and starts one election after another.
        cluster.network().isolate(first.name());
        SimulatedRaftNode candidate =
                cluster.await(node -> node.engine().getTerm().getTerm() > 1);
        cluster.network().isolate(candidate.name());
        cluster.run(4000);
        candidate.kill();

        // The other two nodes continue in a lower term and append an entry. Then only one of them stays up.
        SimulatedRaftNode third = others(cluster, first).stream()
                .filter(node -> node != candidate)
                .findFirst()
                .orElseThrow();
        cluster.network().mendBoth(first.name(), third.name());
        SimulatedRaftNode leader = cluster.awaitLeader();
        leader.append(new RaftAppend(1, 1), RaftAnswer.ignored());
        cluster.run(3000);
        first.crash();
        candidate.start();
        cluster.network().mend();
        return takesCommands(cluster);
    }

    @Test
    void aNodeThatLostAnElectionCanBeACandidateAgain() {
        SimulatedCluster cluster = new SimulatedCluster(3, 1000, new SplittableRandom(1), LOSING, Flaw.none());
        SimulatedRaftNode leader = cluster.awaitLeader();
        cluster.run(1500);
        for (SimulatedRaftNode follower : others(cluster, leader)) {
            cluster.network().isolate(follower.name());
            cluster.run(6000);
            cluster.network().mend();
            cluster.run(3000);
        }
        assertThat(leader.isLeader()).isTrue();
        leader.crash();
        assertThat(takesCommands(cluster)).isTrue();
    }

    @Test
    void aLeadershipTransferToARemovedNodeEnds() {
        assertThat(transferToWhoIsRemoved(EnumSet.of(Flaw.CHANGES_DURING_TRANSFER)))
                .isFalse();
        assertThat(transferToWhoIsRemoved(Flaw.none())).isTrue();
    }

    private static boolean transferToWhoIsRemoved(Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(3, 1000, new SplittableRandom(1), LOSING, flaws);
        SimulatedRaftNode leader = cluster.awaitLeader();
        SimulatedRaftNode target = others(cluster, leader).get(0);
        cluster.run(1500);

        // The leadership transfer cannot begin before this command is committed.
        leader.append(new RaftAppend(1, 1), RaftAnswer.ignored());
        leader.transferLeadership(target.name());
        leader.change(target.name(), MembershipChangeMode.REMOVE_MEMBER);
        cluster.run(5000);
        return takesCommands(cluster);
    }

    @Test
    @ExpectedLog(ExpectedLog.SIMULATED_DISK_FAULT)
    void aNodeRestartsAfterASnapshotHasMadeItAVoter() {
        for (int changes = 0; changes < 40; changes++) {
            assertThat(startsAfterPromotion(changes, Flaw.none())).isTrue();
        }
        boolean allStart = true;
        for (int changes = 0; changes < 40; changes++) {
            allStart &= startsAfterPromotion(changes, EnumSet.of(Flaw.VOTER_BESIDE_SNAPSHOT));
        }
        assertThat(allStart).isFalse();
    }

    private static boolean startsAfterPromotion(int changes, Set<Flaw> flaws) {
        SimulatedCluster cluster = new SimulatedCluster(1, 10, new SplittableRandom(1), LOSING, flaws);
        SimulatedRaftNode first = cluster.awaitLeader();
        SimulatedRaftNode joining = cluster.addNode();
        joining.start();
        first.change(joining.name(), MembershipChangeMode.ADD_LEARNER);
        cluster.run(5000);

        // The node becomes a voter while it is down, and learns of that only from a snapshot.
        joining.kill();
        SimulatedRaftNode voter = cluster.addNode();
        voter.start();
        first.change(voter.name(), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        cluster.run(5000);
        first.change(joining.name(), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        for (int i = 0; i < 30; i++) {
            first.append(new RaftAppend(1, i), RaftAnswer.ignored());
            cluster.run(500);
        }
        joining.start();
        joining.failAfter(changes);
        cluster.run(10_000);
        try {
            joining.start();
        } catch (RaftStoreException e) {
            return false;
        }
        return true;
    }

    private static List<SimulatedRaftNode> others(SimulatedCluster cluster, SimulatedRaftNode node) {
        return cluster.nodes().stream().filter(other -> other != node).toList();
    }

    /** Whether a leader accepts and answers a command within a minute. */
    private static boolean takesCommands(SimulatedCluster cluster) {
        boolean[] answered = {false};
        for (int i = 0; i < 60 && !answered[0]; i++) {
            SimulatedRaftNode leader = cluster.leader();
            if (leader != null) {
                leader.append(new RaftAppend(-1, i), new RaftAnswer<>() {
                    @Override
                    public void answered(Integer position) {
                        answered[0] = true;
                    }

                    @Override
                    public void failed() {}
                });
            }
            cluster.run(1000);
        }
        return answered[0];
    }
}
