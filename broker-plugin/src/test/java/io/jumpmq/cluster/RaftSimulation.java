package io.jumpmq.cluster;

import io.microraft.RaftEndpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A seeded simulation of Raft: clients use a cluster during faults, and then the faults end and the cluster must
 * converge.
 */
final class RaftSimulation {
    private static final int CLIENTS = 3;
    private static final long TROUBLED_MILLIS = 40_000;
    private static final long CONVERGING_MILLIS = 120_000;

    private final SimulatedCluster cluster;
    private final Faults faults;
    private final RaftHistory history;
    private final List<RaftClient> clients = new ArrayList<>();

    RaftSimulation(long seed, Set<Flaw> flaws) {
        SplittableRandom random = new SplittableRandom(seed);
        int founders = new int[] {1, 3, 3, 3, 5, 5}[random.nextInt(6)];
        SimulatedRaftNetwork.Kind kind = new SimulatedRaftNetwork.Kind(random.nextBoolean(), random.nextBoolean());
        // After a snapshot, the log keeps its last commitsPerSnapshot / 10 entries. Large entries cause snapshots ahead
        // of schedule. With the larger values here, the kept entries reach back beyond the previous such snapshot.
        int commitsPerSnapshot = random.nextInt(3) > 0 ? 5 + random.nextInt(40) : 100 + random.nextInt(400);
        cluster = new SimulatedCluster(founders, commitsPerSnapshot, random.split(), kind, flaws);
        history = new RaftHistory(cluster.invariants());
        faults = new Faults(cluster, random.split());
        for (int i = 1; i <= CLIENTS; i++) {
            clients.add(new RaftClient(i, cluster, history, random.split()));
        }
    }

    void run() {
        clients.forEach(RaftClient::operate);
        cluster.run(3000);
        faults.begin();
        cluster.run(TROUBLED_MILLIS);
        faults.end();
        cluster.run(15_000);
        stopFormerMembers();
        clients.forEach(RaftClient::leave);
        cluster.converge(CONVERGING_MILLIS);
        if (!clients.stream().allMatch(RaftClient::isAnswered)) {
            cluster.run(CONVERGING_MILLIS);
        }
        if (!clients.stream().allMatch(RaftClient::isAnswered)) {
            throw new AssertionError("a client is not answered: " + cluster.describe());
        }
        cluster.nodes().stream()
                .filter(SimulatedRaftNode::isLeader)
                .forEach(leader -> history.checkAgainst(leader.commands()));
        cluster.invariants().check();
    }

    /** Stops the nodes that were removed, as an operator would. */
    private void stopFormerMembers() {
        SimulatedRaftNode leader = cluster.leader();
        if (leader != null) {
            Collection<RaftEndpoint> members =
                    leader.engine().getEffectiveMembers().getMembers();
            cluster.nodes().stream()
                    .filter(node -> !members.contains(node.name()))
                    .forEach(SimulatedRaftNode::kill);
        }
    }

    /** Describes the state of each node. */
    String describe() {
        return cluster.describe();
    }

    int answers() {
        return history.answers();
    }

    int elections() {
        return cluster.invariants().elections();
    }

    long applied() {
        return cluster.invariants().applied();
    }
}
