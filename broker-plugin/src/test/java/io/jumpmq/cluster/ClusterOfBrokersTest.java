package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VhostLimits;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.ring.RingState;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.UserLimits;
import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Catalog replication and membership changes in a simulated cluster of three brokers. */
@Tag("slow")
class ClusterOfBrokersTest {
    private static final FieldTable AWAIT_ALL = FieldTable.of(Map.of("x-await", "all"));

    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
    private final ClusteredNode first;
    private final ClusteredNode second;
    private final ClusteredNode third;

    ClusterOfBrokersTest() throws IOException {
        first = cluster.add();
        cluster.run(2_000);
        second = cluster.add();
        third = cluster.add();
    }

    @BeforeEach
    void comeTogether() {
        Broker broker = first.broker().broker();
        await(broker.commands()
                .administer(List.of(new Command.DeclareExchange(
                        "/", "ring", "x-consistent-hash", true, false, false, FieldTable.EMPTY, broker.operator()))));
        await(declare(first, "q1", FieldTable.EMPTY));
        cluster.await(
                "three have votes",
                20_000,
                () -> roles(first).size() == 3 && !roles(first).contains(MemberState.Role.LEARNER));
        cluster.await(
                "all have begun", 20_000, () -> Stream.of(first, second, third).allMatch(ClusteredNode::hasBegun));
    }

    private static List<MemberState.Role> roles(ClusteredNode node) {
        return node.cluster().members().stream().map(MemberState::role).toList();
    }

    private static CompletableFuture<List<Change>> declare(ClusteredNode node, String queue, FieldTable arguments) {
        Broker broker = node.broker().broker();
        return broker.commands()
                .administer(List.of(
                        new Command.DeclareQueue("/", queue, true, false, false, arguments, broker.operator())));
    }

    private static CompletableFuture<List<Change>> bind(ClusteredNode node, String queue, int weight) {
        Broker broker = node.broker().broker();
        return broker.commands()
                .administer(List.of(new Command.Bind(
                        "/",
                        "ring",
                        DestinationKind.QUEUE,
                        queue,
                        Integer.toString(weight),
                        FieldTable.EMPTY,
                        broker.operator())));
    }

    private static @Nullable QueueRecord queue(ClusteredNode node, String name) {
        return Objects.requireNonNull(node.broker().broker().catalog().vhost("/"))
                .queue(name);
    }

    private void await(CompletableFuture<?> done) {
        cluster.await("an answer", 15_000, done::isDone);
        done.join();
    }

    private void cutOff(ClusteredNode node) {
        for (ClusteredNode other : cluster.nodes()) {
            if (other != node) {
                cluster.network().cut(node.place(), other.place());
                cluster.network().cut(other.place(), node.place());
            }
        }
    }

    private void heal() {
        for (ClusteredNode one : cluster.nodes()) {
            cluster.nodes().forEach(other -> cluster.network().heal(one.place(), other.place()));
        }
    }

    @Test
    void aNewMemberAndTheOthersListEachOtherAsSoonAsItHasStarted() throws IOException {
        for (int size = 4; size <= 6; size++) {
            cluster.run(170); // Vary when a node joins, relative to the other nodes' periodic timers.
            ClusteredNode joiner = cluster.add();
            cluster.await("it has begun", 20_000, joiner::hasBegun);
            assertThat(joiner.cluster().members()).hasSize(size);
            assertThat(joiner.cluster().hasQuorum()).isTrue();
            assertThat(first.cluster().members()).hasSize(size).allMatch(MemberState::isReachable);
        }
    }

    @Test
    void aChangeOnAnyNodeReachesAllNodes() {
        await(declare(second, "q2", FieldTable.EMPTY));
        await(declare(third, "q3", FieldTable.EMPTY));
        await(bind(second, "q1", 10));
        await(bind(third, "q2", 20));
        await(bind(first, "q3", 30));
        cluster.run(2_000);
        assertThat(ClusterOfBrokers.content(second)).isEqualTo(ClusterOfBrokers.content(first));
        assertThat(ClusterOfBrokers.content(third)).isEqualTo(ClusterOfBrokers.content(first));
        assertThat(first.cluster().members()).allMatch(member -> member.alarms().isEmpty());
    }

    /**
     * A refused command ends a request of several commands, so its log entry is only partly applied. A node that
     * restarts after such an entry must not compute the ring digest of an earlier entry again, from the newer ring.
     */
    @Test
    void aNodeRestartsWithoutDivergingAfterAPartlyRefusedMultiCommandRequest() throws IOException {
        await(bind(first, "q1", 10));
        cluster.run(2_000);
        Broker broker = second.broker().broker();
        Loop loop = second.broker().loops().get(0);
        CompletableFuture<List<CatalogLog.Outcome>> answer = new CompletableFuture<>();
        List<Command> commands = List.of(
                new Command.Bind("/", "ring", DestinationKind.QUEUE, "q1", "20", FieldTable.EMPTY, broker.operator()),
                new Command.DeclareExchange(
                        "/", "ring", "topic", true, false, false, FieldTable.EMPTY, broker.operator()),
                new Command.DeleteExchange("/", "ring", false));
        second.broker()
                .execute(
                        loop,
                        () -> loop.run(() -> broker.commands().submitEach(loop, commands, "", true, answer::complete)));
        await(answer);
        assertThat(answer.join()).hasSize(2);
        second.crash();
        cluster.start(second);
        cluster.run(10_000);
        assertThat(ClusterOfBrokers.content(second)).isEqualTo(ClusterOfBrokers.content(first));
        assertThat(first.cluster().members()).allMatch(member -> member.alarms().isEmpty());
    }

    @Test
    void aWaitForAllNodesEndsWhenTheyAllHaveTheChange() {
        for (int i = 0; i < 20; i++) {
            String name = "all-" + i;
            CompletableFuture<?> declared = declare(third, name, AWAIT_ALL);
            while (!declared.isDone()) {
                cluster.run(1);
            }
            declared.join();
            assertThat(Stream.of(first, second, third)).allMatch(node -> queue(node, name) != null);
        }
        assertThat(Objects.requireNonNull(queue(first, "all-1")).arguments().has("x-await"))
                .as("it is about the answer alone")
                .isFalse();
        await(declare(first, "all-1", FieldTable.EMPTY));
    }

    @Test
    void aWaitForAllNodesNamesThoseThatAreBehind() {
        cutOff(third);
        CompletableFuture<?> declared = declare(first, "q", AWAIT_ALL);
        cluster.await("an answer", 15_000, declared::isDone);
        assertThatThrownBy(declared::join)
                .hasMessageContaining("the change is committed, but n3 has not applied it yet");
        assertThat(queue(second, "q")).isNotNull();
    }

    @Test
    void aMinorityRefusesChangesAtOnceAndKeepsRouting() {
        cutOff(third);
        cluster.run(8_000);
        CompletableFuture<?> refused = declare(third, "q", FieldTable.EMPTY);
        cluster.run(20);
        assertThat(refused).isDone();
        assertThatThrownBy(refused::join).hasMessageContaining("cannot reach a majority");
        assertThat(third.cluster().hasQuorum()).isFalse();
        CompletableFuture<?> known = declare(third, "q1", FieldTable.EMPTY);
        cluster.run(20);
        assertThat(known)
                .as("clients declare what there is whenever they connect")
                .isCompleted();
        await(declare(first, "q", FieldTable.EMPTY));
        heal();
        cluster.await("it has what it missed", 5_000, () -> queue(third, "q") != null);
    }

    @Test
    void aNodeInTheMinorityRefusesToRemoveABindingThatItHasNotHeardOf() {
        cutOff(third);
        cluster.run(8_000);
        await(bind(first, "q1", 10));
        Broker broker = third.broker().broker();
        for (Command undo : List.of(
                new Command.Unbind("/", "ring", DestinationKind.QUEUE, "q1", "10", FieldTable.EMPTY, broker.operator()),
                new Command.SetWeights(
                        "/",
                        "ring",
                        List.of(new Command.Weight(DestinationKind.QUEUE, "q1", 0)),
                        OptionalLong.empty()))) {
            assertThatThrownBy(() -> await(broker.commands().administer(List.of(undo))))
                    .hasMessageContaining("cannot reach a majority");
        }
    }

    @Test
    void aNodeInTheMinorityRefusesAUsersRemovalsButAcceptsAnUnchangedStartupImport() {
        await(bind(first, "q1", 1));
        await(declare(first, "elastic", FieldTable.of(Map.of("x-elastic", true))));
        await(first.broker()
                .broker()
                .commands()
                .administer(List.of(new Command.PutUser(
                        "ada", PasswordHash.of("secret", new byte[PasswordHash.SALT_BYTES]), Set.of()))));
        cluster.run(1_000);
        cutOff(third);
        cluster.run(8_000);
        RingState<RingMember> ring =
                Rings.require(third.broker().vhost(), "ring").state();
        Command.RingArray array = new Command.RingArray(
                ring.algorithm(), ring.epoch(), List.of(new Command.Weight(DestinationKind.QUEUE, "q1", 1)));
        List<Command> imported = List.of(
                new Command.SetVhostLimits("/", VhostLimits.NONE),
                new Command.SetUserLimits("ada", new UserLimits(OptionalInt.empty(), OptionalInt.empty())),
                new Command.SetVhostProtection("/", false),
                new Command.RestoreRing("/", "ring", array, OptionalLong.empty()),
                new Command.SetMemberWeights("/", "elastic", List.of(new MemberWeight("m", MemberWeight.UNSET))));
        List<Command> others = List.of(
                new Command.ReleaseRing("/", "ring"),
                new Command.DeleteShovel("/", "unknown"),
                new Command.CancelRetirement("/", "ring", "q1"));
        CatalogActor commands = third.broker().broker().commands();

        assertThat(Stream.concat(imported.stream(), others.stream()))
                .allSatisfy(removal -> assertThatThrownBy(() -> await(commands.administer(List.of(removal), "ada")))
                        .hasMessageContaining("cannot reach a majority"));
        await(commands.administer(imported));
    }

    @Test
    void aNodeThatIsCutOffOnlyFromTheLeaderRefusesChangesAndGivesThatReason() {
        cluster.run(1_000); // This lets all nodes learn who the voters are.
        ClusteredNode leader = Objects.requireNonNull(cluster.leader());
        ClusteredNode other = leader == second ? third : second;
        cluster.network().cut(leader.place(), other.place());
        cluster.network().cut(other.place(), leader.place());
        cluster.run(8_000);
        assertThat(cluster.leader()).isEqualTo(leader);
        CompletableFuture<?> refused = declare(other, "q", FieldTable.EMPTY);
        cluster.run(20);
        assertThatThrownBy(refused::join).hasMessageContaining("cannot reach the cluster's leader");
    }

    @Test
    void aNodeWithAFullDiskRefusesChangesAtOnce() {
        ClusteredNode leader = Objects.requireNonNull(cluster.leader());
        ClusteredNode full = leader == third ? second : third;
        full.room(0);
        await(declare(leader, "large", FieldTable.of(Map.of("x-large", "x".repeat(2 << 20)))));
        cluster.run(1_000);
        assertThat(queue(full, "large")).isNull();

        Broker broker = full.broker().broker();
        long id = Objects.requireNonNull(queue(full, "q1")).id();
        CompletableFuture<?> refused = broker.commands().administer(List.of(new Command.DeleteQueue("/", "q1", id)));
        CompletableFuture<?> known = declare(full, "q1", FieldTable.EMPTY);
        cluster.run(20);
        assertThatThrownBy(refused::join).hasMessageContaining("use another node");
        assertThat(known).isCompleted();

        full.room(Long.MAX_VALUE / 2);
        cluster.await("it has what it missed", 5_000, () -> queue(full, "large") != null);
        await(declare(full, "q", FieldTable.EMPTY));
    }

    @Test
    @ExpectedLog("its rings diverged")
    void aNodeWhoseRingDivergesStopsReplicatingAndRestoresTheLastAgreedRing() throws IOException {
        await(bind(first, "q1", 10));
        cluster.run(2_000);
        RingState<RingMember> agreed = ring(third);
        cluster.rings().exempt(third.name());
        Loop loop = third.broker().broker().commands().loop();
        third.broker()
                .execute(
                        loop,
                        () -> loop.run(() -> third.broker()
                                .broker()
                                .catalog()
                                .apply(new Change.WeightsSet(
                                        "/", "ring", List.of(new Command.Weight(DestinationKind.QUEUE, "q1", 7))))));
        cluster.run(100);
        assertThat(ring(third).bucketCount()).isEqualTo(7);
        await(declare(second, "q2", FieldTable.EMPTY));
        await(bind(second, "q2", 20));
        cluster.await("it stops", 5_000, () -> ring(third).equals(agreed));
        await(bind(first, "q1", 30));
        cluster.run(1_000);
        assertThat(ring(third)).isEqualTo(agreed);
        assertThat(ring(second).bucketCount()).isEqualTo(50);
        assertThat(first.cluster().members())
                .filteredOn(member -> member.member().name().equals("n3"))
                .allMatch(member -> member.alarms().get(0).contains("its rings diverged from the leader's"));
        assertThatThrownBy(() -> await(declare(third, "q", FieldTable.EMPTY)))
                .hasMessageContaining("catalog replication has stopped");

        third.crash();
        cluster.start(third);
        cluster.run(5_000);
        assertThat(ring(third).bucketCount()).isEqualTo(agreed.bucketCount());
        assertThatThrownBy(() -> await(declare(third, "q", FieldTable.EMPTY)))
                .as("a restart does not end the alarm")
                .hasMessageContaining("its rings diverged from the leader's");
    }

    private static RingState<RingMember> ring(ClusteredNode node) {
        return Rings.require(
                        Objects.requireNonNull(node.broker().broker().catalog().vhost("/")), "ring")
                .state();
    }

    @Test
    void aForgottenNodeLosesItsQueues() {
        await(declare(third, "his", FieldTable.EMPTY));
        await(bind(first, "his", 5));
        third.crash();
        CompletableFuture<?> forgotten =
                first.cluster().forget(first.cluster().members().get(2).member().id());
        await(forgotten);
        cluster.await(
                "two are left",
                10_000,
                () -> roles(first).size() == 2 && roles(second).size() == 2);
        assertThat(queue(second, "his")).isNull();
        second.crash();
        cluster.run(100);
        assertThat(queue(first, "q1")).isNotNull();
    }

    private void forget(ClusteredNode gone, NodeId id) {
        ClusteredNode asked = gone == first ? second : first;
        await(asked.cluster().forget(id));
    }

    @Test
    void aNodeThatWasForgottenWhileDownLearnsOfIt() throws IOException {
        NodeId id = third.cluster().self();
        third.crash();
        forget(third, id);
        cluster.start(third);
        cluster.await("it knows", 5_000, () -> third.clusterNode().forgotten().isDone());
        assertThat(third.broker().broker().catalog().cluster().member(id))
                .as("its next start knows, too")
                .isNull();
        assertThat(first.clusterNode().forgotten()).isNotDone();
    }

    @Test
    void aNodeThatWasForgottenWhileCutOffLearnsOfIt() {
        cutOff(third);
        cluster.run(6_000);
        forget(third, third.cluster().self());
        cluster.run(2_000);
        assertThat(third.clusterNode().forgotten()).isNotDone();
        heal();
        cluster.await("it knows", 10_000, () -> third.clusterNode().forgotten().isDone());
        assertThat(((ClusterCatalogLog) third.clusterNode().log()).alarm())
                .as("why it applies no entry that is still on its way")
                .contains("removed from the cluster");
    }

    @Test
    void noNodeConnectsToAForgottenNode() {
        NodeId gone = second.cluster().self();
        second.crash();
        forget(second, gone);
        cluster.run(1_000);
        assertThat(List.of(first, third)).allMatch(node -> node.clusterNode().member(gone) == null);
    }

    @Test
    void aNodeThatLeavesIsNotReportedAsForgotten() {
        await(third.cluster().forget(third.cluster().self()));
        cluster.run(3_000);
        assertThat(third.clusterNode().forgotten()).isNotDone();
    }

    @Test
    void aLeaderThatLeavesTransfersLeadershipFirst() {
        ClusteredNode leader = Objects.requireNonNull(cluster.leader());
        ClusteredNode other = leader == first ? second : first;
        await(leader.cluster().forget(leader.cluster().self()));
        cluster.await(
                "another one leads two",
                10_000,
                () -> cluster.leader() != null
                        && cluster.leader() != leader
                        && roles(other).size() == 2
                        && !roles(other).contains(MemberState.Role.LEARNER));
        leader.crash();
        await(declare(other, "q", FieldTable.EMPTY));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLastRemainingNodeAcceptsChangesAndCannotLeave(boolean leadersLeave) {
        List<ClusteredNode> nodes = new ArrayList<>(List.of(first, second, third));
        while (nodes.size() > 1) {
            ClusteredNode leader = cluster.leader();
            ClusteredNode leaving = nodes.stream()
                    .filter(node -> (node == leader) == leadersLeave)
                    .findFirst()
                    .orElseThrow();
            await(leaving.cluster().forget(leaving.id()));
            leaving.crash(); // A real node also stops as soon as its request to leave is answered.
            nodes.remove(leaving);
            cluster.run(5_000);
            await(declare(nodes.get(0), "of " + nodes.size(), FieldTable.EMPTY));
        }
        assertThatThrownBy(nodes.get(0).cluster().forget(nodes.get(0).id())::join)
                .hasCauseInstanceOf(AmqpException.class)
                .hasMessageContaining("last member");
    }

    @Test
    void anyNodeCanTransferLeadership() {
        ClusteredNode leader = Objects.requireNonNull(cluster.leader());
        ClusteredNode next = leader == second ? third : second;
        ClusteredNode asked = leader == first ? next : first;
        await(asked.cluster().transferLeadership(next.cluster().self()));
        cluster.await("the chosen node leads", 1_000, () -> cluster.leader() == next);
    }

    @Test
    void aLeadershipTransferFailsIfOneToAnotherNodeIsInProgress() {
        ClusteredNode leader = Objects.requireNonNull(cluster.leader());
        List<ClusteredNode> others =
                cluster.nodes().stream().filter(node -> node != leader).toList();
        CompletableFuture<?> running =
                leader.cluster().transferLeadership(others.get(0).id());
        CompletableFuture<?> same =
                leader.cluster().transferLeadership(others.get(0).id());
        CompletableFuture<?> different =
                leader.cluster().transferLeadership(others.get(1).id());

        assertThatThrownBy(() -> await(different)).hasMessageContaining("a transfer to another node was in progress");
        assertThat(running).isCompleted();
        assertThat(same).isCompleted();
        cluster.await("the chosen node leads", 1_000, () -> cluster.leader() == others.get(0));
    }

    @Test
    void aNodeThatTheMajorityNeedsCannotLeave() {
        third.crash();
        cluster.run(8_000);
        assertThatThrownBy(() -> await(second.cluster().forget(second.cluster().self())))
                .hasMessageContaining("the remaining nodes would have no majority");
        await(declare(first, "q", FieldTable.EMPTY));
    }

    @Test
    void nodesDoNotReportAMinorityDuringAnElection() {
        assertThat(cluster.leader()).isSameAs(first);
        cluster.run(1_000);
        first.crash();
        for (int i = 0; i < 100; i++) {
            cluster.run(100);
            assertThat(List.of(second, third))
                    .noneMatch(node -> node.clusterNode().isInMinority());
        }
        second.crash();
        cluster.await(
                "the isolated node reports a minority",
                15_000,
                () -> third.clusterNode().isInMinority());
    }
}
