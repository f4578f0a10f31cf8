package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.management.SimulatedApi;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.User;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets a {@link GoodDayStory} treat a standalone {@link SimulatedNode} and a {@link ClusterOfBrokers} alike: each node has
 * its HTTP API, and stops and starts as planned.
 */
final class GoodDayNodes implements AutoCloseable {
    /** A cluster's links deliver once in each step, so its steps must be well below its timeouts. */
    private static final int CLUSTER_STEP_MILLIS = 250;

    private record Running(SimulatedNode node, SimulatedApi api) {}

    private final Simulation simulation;
    private final @Nullable ClusterOfBrokers cluster;
    private final @Nullable SimulatedDisks standaloneDisks;
    private final Map<Integer, Running> running = new TreeMap<>();
    private final Capacities capacities;
    private final long startMillis;
    private long reviewMillis;
    private int connections;
    private boolean isLinkCut;

    GoodDayNodes(SplittableRandom random, boolean isCluster, Capacities capacities) throws IOException {
        this.capacities = capacities;
        simulation = Simulation.anyOrder(random.split(), 1_700_000_000_000L);
        startMillis = simulation.nowMillis();
        if (isCluster) {
            standaloneDisks = null;
            cluster = new ClusterOfBrokers(random.split(), Flaw.none(), 1_000, simulation);
            cluster.addThree(node -> node.capacities(capacities));
            cluster.run(5_000);
            cluster.nodes().forEach(node -> serve(node.place() - 1, node.broker(), node.cluster()));
        } else {
            cluster = null;
            // A ring ranks its workers by the ids of their connections, which contain the node's id.
            standaloneDisks = SimulatedDisks.of(NodeId.of(random.nextLong(), random.nextLong()));
            start(0);
        }
        Command administrator =
                new Command.PutUser("guest", PasswordHash.of("guest", new byte[4]), Set.of(User.ADMINISTRATOR));
        CompletableFuture<?> done = node(0).broker().commands().administer(List.of(administrator));
        pass(2_000);
        assertThat(done).isCompleted();
    }

    int size() {
        return cluster == null ? 1 : cluster.nodes().size();
    }

    long nowMillis() {
        return simulation.nowMillis() - startMillis;
    }

    SimulatedNode node(int index) {
        return running.get(index).node;
    }

    List<SimulatedNode> running() {
        return running.values().stream().map(Running::node).toList();
    }

    /** The index of the node that leads a queue; empty if there is no such queue. */
    Optional<Integer> leaderOf(String queue) {
        return running.keySet().stream()
                .filter(index -> {
                    QueueRecord record = node(index).vhost().queue(queue);
                    return record != null && node(index).broker().queues().runs(record);
                })
                .findAny();
    }

    int nextConnectionId() {
        return ++connections;
    }

    /** Uses a node's API. Time passes while a handler waits for the broker. */
    <T> T call(int index, Function<SimulatedApi, T> request) {
        SimulatedApi api = running.get(index).api;
        return simulation.callBlocking(() -> request.apply(api), () -> {
            for (int step = 0; step < 25; step++) {
                advance(20);
            }
        });
    }

    void pass(long millis) {
        long step = cluster == null ? 1_000 : CLUSTER_STEP_MILLIS;
        for (long left = millis; left > 0; left -= step) {
            if (nowMillis() >= reviewMillis) {
                reviewMillis = nowMillis() + WorkNodes.REVIEW_MILLIS;
                running.values().forEach(node -> node.api.review());
            }
            advance(Math.min(left, step));
        }
    }

    private void advance(long millis) {
        if (!simulation.advance(millis)) {
            throw new AssertionError("the brokers do not come to rest");
        }
    }

    /** Whether all nodes run, all links work, and all replicas are in sync. */
    boolean isWhole() {
        return running.size() == size()
                && !isLinkCut
                && (cluster == null || cluster.nodes().stream().allMatch(GoodDayNodes::areReplicasInSync));
    }

    /** Cuts or heals the link from a node of a cluster to the next. */
    void cutLink(int index, boolean on) {
        SimulatedNetwork network = Objects.requireNonNull(cluster).network();
        int from = cluster.nodes().get(index).place();
        int to = cluster.nodes().get((index + 1) % size()).place();
        isLinkCut = on;
        if (on) {
            network.cut(from, to);
        } else {
            network.heal(from, to);
        }
    }

    /** Stops a node whose clients have left. A member of a cluster first hands its queues over. */
    void stop(int index) throws IOException {
        pass(1_000);
        if (cluster == null) {
            node(index).stop();
        } else {
            ClusteredNode member = cluster.nodes().get(index);
            member.drain(true);
            CompletableFuture<Boolean> handOver = member.clusterNode().awaitHandOver(10_000);
            cluster.await("the hand-over", 20_000, handOver::isDone);
            if (member.equals(cluster.leader())) {
                CompletableFuture<Void> transfer = member.cluster()
                        .transferLeadership(
                                cluster.nodes().get((index + 1) % size()).id());
                cluster.await("the transfer of the catalog's leadership", 20_000, transfer::isDone);
            }
            member.crash();
        }
        running.remove(index).api.close();
    }

    void start(int index) throws IOException {
        if (cluster == null) {
            SimulatedNode node = new SimulatedNode(
                    simulation,
                    standaloneDisks.open(simulation),
                    new SimulatedNode.Shape(1, 1 << 24, 1 << 24, loops -> QueuePlacement.HERE, capacities));
            Incarnation own = node.broker().incarnation();
            serve(index, node, Cluster.alone(new Member(own.node(), "n1", "", -1, "test"), own));
        } else {
            ClusteredNode member = cluster.nodes().get(index);
            cluster.start(member);
            cluster.await("the start", 30_000, () -> member.hasBegun() && areReplicasInSync(member));
            serve(index, member.broker(), member.cluster());
        }
    }

    private static boolean areReplicasInSync(ClusteredNode member) {
        return member.broker().vhost().ordinaryQueues().allMatch(queue -> {
            ReplicaSet set = queue.replicas();
            return set == null || set.inSync().size() == set.replicas().size();
        });
    }

    private void serve(int index, SimulatedNode node, Cluster its) {
        running.put(index, new Running(node, new SimulatedApi("n" + (index + 1), node, its, this::apiOf)));
    }

    private SimulatedApi apiOf(NodeId member) {
        return running.values().stream()
                .filter(one -> one.node.broker().incarnation().node().equals(member))
                .findAny()
                .orElseThrow()
                .api;
    }

    @Override
    public void close() {
        running.values().forEach(node -> node.api.close());
    }
}
