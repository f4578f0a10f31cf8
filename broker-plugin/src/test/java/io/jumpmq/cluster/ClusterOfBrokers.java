package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster of complete brokers. They all run on the test's thread, and one seed decides every random choice.
 */
final class ClusterOfBrokers {
    private static final int STEP_MILLIS = 20;

    private final SplittableRandom random;
    private final Simulation simulation;
    private final SimulatedNetwork network;
    private final SimulatedLinks links;
    private final RaftInvariants invariants = new RaftInvariants();
    private final RingInvariants rings = new RingInvariants(invariants::violated);
    private final LogHistory history = new LogHistory();

    /**
     * The number of Raft log entries between two snapshots. The default is small, so that a node that was down has to
     * catch up from a snapshot.
     */
    private final int commitsPerSnapshot;

    private final Set<Flaw> flaws;
    private final List<ClusteredNode> nodes = new ArrayList<>();
    private int places;
    private int failedWrites;

    ClusterOfBrokers(SplittableRandom random, Set<Flaw> flaws) {
        this(random, flaws, 5 + random.nextInt(60));
    }

    ClusterOfBrokers(SplittableRandom random, Set<Flaw> flaws, int commitsPerSnapshot) {
        this(random, flaws, commitsPerSnapshot, Simulation.anyOrder(random.split(), 1_700_000_000_000L));
    }

    ClusterOfBrokers(SplittableRandom random, Set<Flaw> flaws, int commitsPerSnapshot, Simulation simulation) {
        this.random = random;
        this.flaws = flaws;
        this.commitsPerSnapshot = commitsPerSnapshot;
        this.simulation = simulation;
        this.network = new SimulatedNetwork(simulation, random.split());
        this.links = new SimulatedLinks(simulation, network, random.split());
        network.faults(new SimulatedNetwork.Faults(5, 0, 0));
    }

    List<ClusteredNode> nodes() {
        return nodes;
    }

    Simulation simulation() {
        return simulation;
    }

    SimulatedNetwork network() {
        return network;
    }

    SimulatedLinks links() {
        return links;
    }

    RingInvariants rings() {
        return rings;
    }

    RaftInvariants invariants() {
        return invariants;
    }

    /** How many processes were ended by a failed write or flush. */
    int failedWrites() {
        return failedWrites;
    }

    LogHistory history() {
        return history;
    }

    long nowMillis() {
        return simulation.nowMillis();
    }

    /** Adds a machine. The first founds the cluster, and the others join it. */
    ClusteredNode add() throws IOException {
        return add(node -> {});
    }

    /** Adds a machine, and configures it before its first start. */
    ClusteredNode add(Consumer<ClusteredNode> setUp) throws IOException {
        ClusteredNode node = new ClusteredNode(
                ++places, simulation, links, invariants, rings, history, commitsPerSnapshot, flaws, random.split());
        setUp.accept(node);
        nodes.add(node);
        start(node);
        return node;
    }

    /** Adds three voting nodes, and returns the first. */
    ClusteredNode addThree() throws IOException {
        return addThree(node -> {});
    }

    ClusteredNode addThree(Consumer<ClusteredNode> setUp) throws IOException {
        ClusteredNode first = add(setUp);
        run(2_000);
        add(setUp);
        add(setUp);
        await(
                "three voters",
                30_000,
                () -> first.cluster().members().size() == 3
                        && first.cluster().members().stream()
                                .noneMatch(member -> member.role() == MemberState.Role.LEARNER));
        return first;
    }

    void start(ClusteredNode node) throws IOException {
        node.start(node.place() == 1 ? null : () -> nodes.get(nodes.get(0) == node ? 1 : 0));
    }

    /** Removes a machine permanently. */
    void lose(ClusteredNode node) {
        node.crash();
        nodes.remove(node);
    }

    /** The first node that thinks that it leads; null: none does. */
    @Nullable ClusteredNode leader() {
        for (ClusteredNode node : nodes) {
            if (node.isUp()
                    && node.cluster().members().stream()
                            .anyMatch(state -> state.role() == MemberState.Role.LEADER
                                    && state.member().id().equals(node.cluster().self()))) {
                return node;
            }
        }
        return null;
    }

    void run(long millis) {
        for (long left = millis; left > 0; left -= STEP_MILLIS) {
            if (!simulation.advance(Math.min(left, STEP_MILLIS))) {
                throw new AssertionError("it does not come to rest");
            }
            invariants.check();
            for (ClusteredNode node : nodes) {
                if (node.isUp() && !node.broker().failures().isEmpty()) {
                    throw new AssertionError(
                            node.name() + " has failed",
                            node.broker().failures().get(0));
                }
                if (node.isUp() && node.hasFailedToWrite()) {
                    failedWrites++;
                    node.crash();
                }
            }
        }
    }

    /**
     * Advances the clock slightly and runs at most this many tasks of the simulated threads, so that a fault can strike
     * in the middle of their work.
     */
    void runPartly(int steps) {
        simulation.advance(random.nextInt(STEP_MILLIS), steps);
    }

    void await(String what, long millis, BooleanSupplier condition) {
        for (long passed = 0; !condition.getAsBoolean(); passed += STEP_MILLIS) {
            if (passed > millis) {
                throw new AssertionError("not within " + millis + " ms: " + what + describe());
            }
            run(STEP_MILLIS);
        }
    }

    String describe() {
        StringBuilder text = new StringBuilder();
        for (ClusteredNode node : nodes) {
            text.append("\n  ").append(node.name()).append(node.isUp() ? ":" : ": down");
            for (MemberState state : node.isUp() ? node.cluster().members() : List.<MemberState>of()) {
                text.append(' ').append(state.member().name()).append(state.isReachable() ? " " : " unreachable ");
                text.append(state.role())
                        .append(" at ")
                        .append(state.appliedIndex())
                        .append(state.alarms());
            }
        }
        return text.toString();
    }

    /** A node's catalog, without the records that only track its position in the log. */
    static List<String> content(ClusteredNode node) {
        return node.broker().broker().catalog().snapshot().stream()
                .filter(change -> !(change instanceof Change.LogApplied))
                .map(change -> HexFormat.of().formatHex(ChangeCodec.encode(change)))
                .toList();
    }
}
