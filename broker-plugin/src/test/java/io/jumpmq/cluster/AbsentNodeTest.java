package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a simulated cluster does with the queues and exchanges of a node that crashes, is cut off or stops. An
 * <i>eviction</i> deletes the exclusive and temporary queues of a node that stays unreachable; see {@link Evictions}.
 */
@Tag("slow")
class AbsentNodeTest {
    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
    private final ClusteredNode first;
    private final ClusteredNode second;
    private final ClusteredNode third;
    private final Clients clients = new Clients();
    private final ConnectionId owner;

    /** The client connections of the third node. */
    private static final class Clients implements ClientConnections {
        final Set<ConnectionId> open = new HashSet<>();
        final List<ConnectionId> forced = new ArrayList<>();

        @Override
        public boolean isOpen(ConnectionId connection) {
            return open.contains(connection);
        }

        @Override
        public void close(ConnectionId connection, String reason) {
            if (open.remove(connection)) {
                forced.add(connection);
            }
        }
    }

    AbsentNodeTest() throws IOException {
        first = cluster.addThree();
        second = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        cluster.await("all nodes have started", 20_000, () -> second.hasBegun() && third.hasBegun());
        third.clusterNode().watch(clients);
        owner = connect(1);
        ConnectionId other = connect(2);
        run(third, exchange("ring", "x-consistent-hash", true, other));
        declareOnRing("exclusive", false, true, owner);
        declareOnRing("transient", false, false, other);
        declareOnRing("durable", true, false, other);
        cluster.run(1_000);
    }

    private ConnectionId connect(int number) {
        ConnectionId connection = new ConnectionId(third.broker().broker().incarnation(), number);
        clients.open.add(connection);
        return connection;
    }

    private static Command exchange(String name, String type, boolean durable, ConnectionId by) {
        return new Command.DeclareExchange("/", name, type, durable, false, false, FieldTable.EMPTY, by);
    }

    private void declareOnRing(String name, boolean durable, boolean exclusive, ConnectionId by) {
        run(third, new Command.DeclareQueue("/", name, durable, exclusive, false, FieldTable.EMPTY, by));
        run(third, new Command.Bind("/", "ring", DestinationKind.QUEUE, name, "1", FieldTable.EMPTY, by));
    }

    private void run(ClusteredNode node, Command command) {
        await(node.broker().broker().commands().administer(List.of(command)));
    }

    private void await(CompletableFuture<?> done) {
        cluster.await("an answer", 15_000, done::isDone);
        done.join();
    }

    private static Catalog catalog(ClusteredNode node) {
        return node.broker().broker().catalog();
    }

    private static List<String> queues(ClusteredNode node) {
        return Objects.requireNonNull(catalog(node).vhost("/")).queues().stream()
                .map(QueueRecord::name)
                .sorted()
                .toList();
    }

    private void cutOff(ClusteredNode node) {
        for (ClusteredNode other : cluster.nodes()) {
            if (other != node) {
                cluster.network().cut(node.place(), other.place());
                cluster.network().cut(other.place(), node.place());
            }
        }
    }

    private void heal(ClusteredNode... nodes) {
        for (ClusteredNode one : nodes) {
            for (ClusteredNode other : nodes) {
                cluster.network().heal(one.place(), other.place());
            }
        }
    }

    private void awaitUnreachable(ClusteredNode node) {
        cluster.await(
                node.name() + " is unreachable",
                10_000,
                () -> second.cluster().members().stream()
                        .anyMatch(state -> state.member().id().equals(node.id()) && !state.isReachable()));
    }

    @Test
    void aCrashedNodeLosesOnlyItsExclusiveQueuesAfterTwentySeconds() {
        third.crash();
        awaitUnreachable(third);
        cluster.run(18_000);
        assertThat(queues(second)).contains("exclusive");
        cluster.run(4_000);
        assertThat(queues(second)).containsExactly("durable", "transient");
        assertThat(Rings.require(catalog(second).vhost("/"), "ring").state().bucketCount())
                .isEqualTo(2);
    }

    @Test
    void aNewCatalogLeaderDoesNotRestartTheEvictionTimeout() {
        third.crash();
        awaitUnreachable(third);
        cluster.run(15_000);
        ClusteredNode next = cluster.leader() == first ? second : first;
        await(first.cluster().transferLeadership(next.id()));
        cluster.run(7_000);
        assertThat(cluster.leader()).isSameAs(next);
        assertThat(queues(next)).doesNotContain("exclusive");
    }

    /**
     * If 200 catalog changes follow the eviction, the catalog's log is compacted, so the returning node learns of the
     * eviction from a snapshot.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 200})
    void aReturningNodeClosesOnlyConnectionsWhoseExclusiveQueuesWereDeleted(int laterChanges) {
        cutOff(third);
        cluster.await("the eviction", 30_000, () -> !queues(first).contains("exclusive"));
        for (int i = 0; i < laterChanges; i++) {
            run(first, new Command.SetGlobalParameter("counter", Integer.toString(i)));
        }
        assertThat(clients.forced).isEmpty();
        heal(first, second, third);
        cluster.await("the node has caught up", 10_000, () -> !queues(third).contains("exclusive"));
        assertThat(clients.forced).containsExactly(owner);
        cluster.run(5_000);
        assertThat(catalog(first).cluster().evicted(owner.node())).isEmpty();
        assertThat(ClusterOfBrokers.content(third)).isEqualTo(ClusterOfBrokers.content(first));
    }

    @Test
    void severalShortPartitionsDoNotAddUpToAnEviction() {
        for (int round = 0; round < 3; round++) {
            cutOff(third);
            cluster.run(18_000);
            heal(first, second, third);
            cluster.run(4_000);
        }
        assertThat(queues(first)).contains("exclusive");
        assertThat(clients.forced).isEmpty();
    }

    @Test
    void timeWithoutAMajorityDoesNotCountTowardsAnEviction() {
        cutOff(first);
        cutOff(second);
        cluster.run(40_000);
        heal(first, second);
        cluster.run(15_000);
        assertThat(queues(first)).contains("exclusive");
        cluster.run(10_000);
        assertThat(queues(first)).doesNotContain("exclusive");
    }

    /**
     * Creates a second {@link Evictions} on the leader, which sees the third node as unreachable. The returned action
     * updates it once.
     */
    private Runnable timerOnLeader(long timeoutMillis) {
        ClusteredNode leader = Objects.requireNonNull(cluster.leader());
        Loop loop = leader.broker().broker().commands().loop();
        Evictions evictions = new Evictions(
                loop, (ClusterCatalogLog) leader.clusterNode().log(), node -> !node.equals(third.id()), timeoutMillis);
        return () -> {
            leader.broker().execute(loop, () -> loop.run(evictions::update));
            cluster.run(1_000);
        };
    }

    @Test
    void aStallOfTheLeaderDoesNotCountTowardsAnEviction() {
        Runnable tick = timerOnLeader(3_000);
        tick.run();
        cluster.run(30_000);
        tick.run();
        assertThat(queues(first)).contains("exclusive");
        tick.run();
        tick.run();
        assertThat(queues(first)).doesNotContain("exclusive");
    }

    @Test
    void aTimeoutOfZeroNeverEvicts() {
        Runnable tick = timerOnLeader(0);
        tick.run();
        tick.run();
        assertThat(queues(first)).contains("exclusive");
    }

    @Test
    void anExclusiveQueueWhoseConnectionClosesDuringAPartitionIsDeletedAfterThePartition() {
        cutOff(third);
        cluster.run(10_000);
        clients.open.remove(owner);
        heal(first, second, third);
        cluster.await("the release", 8_000, () -> !queues(first).contains("exclusive"));
    }

    @Test
    void aNodeThatStopsDeletesItsTransientAndExclusiveQueues() {
        await(third.clusterNode().releaseTransientQueues());
        third.crash();
        cluster.run(3_000);
        assertThat(queues(first)).containsExactly("durable");
    }

    @Test
    void aTransientExchangeOutlivesARollingRestart() throws IOException {
        run(third, exchange("events", "topic", false, owner));
        for (ClusteredNode node : List.of(third, first, second)) {
            node.crash();
            cluster.start(node);
            cluster.await("the restart", 20_000, node::hasBegun);
        }
        assertThat(catalog(second).vhost("/").exchange("events")).isNotNull();
        assertThat(queues(second)).containsExactly("durable");
    }

    @Test
    void aNodeThatRestartsAloneStillListsAllThreeNodesAsVoters() throws IOException {
        cluster.nodes().forEach(ClusteredNode::crash);
        cluster.start(third);
        cluster.run(2_000);
        assertThat(third.cluster().members())
                .extracting(MemberState::role)
                .hasSize(3)
                .containsOnly(MemberState.Role.FOLLOWER);
    }

    @ParameterizedTest
    @CsvSource({"retire, true, true", "retire, false, false", "unbind, true, false"})
    void aBindThatACutOffNodeHasConfirmedReturnsARetiredQueueWhileItsClientIsConnected(
            String change, boolean staysConnected, boolean returns) {
        ConnectionId client = connect(3);
        run(first, new Command.DeclareQueue("/", "work", true, false, false, FieldTable.EMPTY, client));
        Command bind = new Command.Bind("/", "ring", DestinationKind.QUEUE, "work", "1", FieldTable.EMPTY, client);
        run(third, bind);
        cutOff(third);
        run(
                first,
                change.equals("retire")
                        ? RingCatalogCommands.retire("work")
                        : RingCatalogCommands.unbind(first.broker(), "work"));
        cluster.await("the loss of the quorum", 10_000, third.broker().broker().commands()::isCutOff);

        run(third, bind);
        if (!staysConnected) {
            clients.open.remove(client);
        }
        heal(first, second, third);
        cluster.run(15_000);

        assertThat(catalog(first).bindings(catalog(first).requireVhost("/")).stream()
                        .anyMatch(binding -> binding.destination().equals("work")))
                .isEqualTo(returns);
    }
}
