package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How a simulated cluster moves queue leaders and adds replicas when nodes fail, enter maintenance mode and join. That
 * is the work of each node's {@code Controller}. All times are simulated.
 */
@Tag("slow")
class ControllerTest {
    private ClusterOfBrokers cluster;

    /** The initial catalog leader. */
    private ClusteredNode first;

    private ClusteredNode second;
    private ClusteredNode third;

    private void startThree(long seed) throws IOException {
        cluster = new ClusterOfBrokers(new SplittableRandom(seed), Flaw.none());
        first = cluster.addThree();
        second = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        cluster.await("all nodes have started", 20_000, () -> second.hasBegun() && third.hasBegun());
        assertThat(cluster.leader()).isSameAs(first);
    }

    private void found() throws IOException {
        cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
        first = cluster.add();
        cluster.await("the start", 5_000, first::hasBegun);
    }

    private void declare(ClusteredNode node, String name, String type) {
        run(node, declaration(node, name, type));
        cluster.run(500);
    }

    private static Command declaration(ClusteredNode node, String name, String type) {
        return new Command.DeclareQueue(
                "/",
                name,
                true,
                false,
                false,
                FieldTable.of(Map.of("x-queue-type", type)),
                node.broker().broker().incarnation().operator());
    }

    private void run(ClusteredNode node, Command command) {
        await(node.broker().broker().commands().administer(List.of(command)));
    }

    private <T> T await(CompletableFuture<T> answer) {
        cluster.await("an answer", 15_000, answer::isDone);
        return answer.join();
    }

    private static Catalog catalog(ClusteredNode node) {
        return node.broker().broker().catalog();
    }

    private static ReplicaSet set(ClusteredNode node, String queue) {
        return catalog(node).vhost("/").requireQueue(queue).replicas();
    }

    private void awaitFailover(ClusteredNode from, long millis) {
        cluster.await(
                "a new leader", millis, () -> !set(third, "q").leader().node().equals(from.id()));
    }

    /** Allows less time than a voter's turn. The steps are short, because each message takes at least one. */
    private void expectPromptFailover() {
        for (int step = 0; step < 25; step++) {
            cluster.run(5);
        }
        assertThat(set(third, "q").leader().node()).isNotEqualTo(first.id());
    }

    @Test
    void aKilledLeaderIsReplacedWithoutATimeout() throws IOException {
        startThree(1);
        declare(second, "q", "quorum");
        second.crash();
        awaitFailover(second, 100);
        assertThat(set(third, "q").inSync()).containsExactlyInAnyOrder(first.id(), third.id());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void aKilledLeaderThatAlsoLedTheCatalogIsReplacedWithoutTheHeartbeatTimeout(long seed) throws IOException {
        startThree(seed);
        declare(first, "q", "quorum");
        first.crash();
        awaitFailover(first, 500);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aVoterWhoseLogIsBehindDoesNotDelayTheElection(int place) throws IOException {
        startThree(1);
        declare(first, "q", "quorum");
        cluster.network().cut(1, place);
        CompletableFuture<?> unused =
                first.broker().broker().commands().administer(List.of(declaration(first, "late", "classic")));
        cluster.run(50);
        first.crash();
        cluster.links().reset(1, place);
        cluster.network().heal(1, place);
        expectPromptFailover();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aVoterThatNoticesTheLossLateDoesNotDelayTheElection(int place) throws IOException {
        startThree(1);
        declare(first, "q", "quorum");
        cluster.network().cut(1, place);
        first.crash();
        cluster.run(100);
        cluster.network().heal(1, place);
        expectPromptFailover();
    }

    /** The late voter's log is behind, and it asks for votes because it has not heard of the new leader. */
    @Test
    void aVoterThatMissedItsTurnDoesNotStopTheNewLeadersHeartbeats() throws IOException {
        startThree(1);
        List<ClusteredNode> voters = Stream.of(second, third)
                .sorted(Comparator.comparing(node -> node.id().value()))
                .toList();
        ClusteredNode late = voters.get(0);
        ClusteredNode elected = voters.get(1);
        late.pause(true);
        declare(first, "q", "classic");
        first.crash();
        cluster.start(first);
        cluster.await("the election", 20_000, () -> first.hasBegun() && cluster.leader() == elected);

        cluster.network().cut(elected.place(), late.place());
        late.pause(false);
        for (int step = 0; step < 100; step++) {
            cluster.run(200);
            assertThat(cluster.leader()).isSameAs(elected);
        }
    }

    @Test
    void aPausedLeaderIsReplacedAfterTwoSecondsAndChangesNothingWhenItContinues() throws IOException {
        startThree(1);
        declare(first, "q", "quorum");
        declare(second, "other", "quorum");
        first.pause(true);
        awaitFailover(first, 3_000);
        cluster.run(3_000);
        long epoch = set(third, "q").epoch();
        first.pause(false);
        cluster.await("all in sync", 20_000, () -> set(third, "q").inSync().size() == 3);
        cluster.run(1_000);
        assertThat(set(third, "q").epoch()).isEqualTo(epoch);
        assertThat(set(third, "other").epoch()).isEqualTo(1);
        assertThat(catalog(third).cluster().availability().down()).isEmpty();
    }

    @Test
    void aShortPauseCausesNoFailover() throws IOException {
        startThree(1);
        declare(second, "q", "quorum");
        long version = catalog(first).cluster().availability().version();
        second.pause(true);
        cluster.run(1_200);
        second.pause(false);
        cluster.run(3_000);
        assertThat(catalog(first).cluster().availability().version()).isEqualTo(version);
    }

    @ParameterizedTest
    @ValueSource(strings = {"12", "21", "23", "32", "21 23", "12 32", "12 13", "21 31"})
    void afterOneWayCutsEachQueueKeepsALeaderThatReachesAMajority(String cuts) throws IOException {
        startThree(1);
        declare(first, "other", "quorum");
        declare(second, "q", "quorum");
        for (String cut : cuts.split(" ", -1)) {
            cluster.network().cut(cut.charAt(0) - '0', cut.charAt(1) - '0');
        }
        cluster.run(8_000);
        List<Long> epochs = List.of(set(third, "q").epoch(), set(third, "other").epoch());
        cluster.run(15_000);
        assertThat(List.of(set(third, "q").epoch(), set(third, "other").epoch()))
                .isEqualTo(epochs);
        for (QueueRecord queue : catalog(third).vhost("/").queues()) {
            ReplicaSet set = queue.replicas();
            assertThat(set.inSync())
                    .hasSizeGreaterThanOrEqualTo(2)
                    .allMatch(node -> catalog(third)
                            .cluster()
                            .availability()
                            .connects(set.leader().node(), node));
        }
    }

    @Test
    void anIdleClusterProposesNoCatalogChanges() throws IOException {
        startThree(1);
        declare(second, "q", "quorum");
        cluster.run(2_000);
        long index = first.cluster().appliedIndex();
        cluster.run(10_000);
        assertThat(first.cluster().appliedIndex()).isEqualTo(index);
    }

    @Test
    void aDrainedNodeTransfersAllItsLeadersAndLeadsNewQueuesOnceRevived() throws IOException {
        startThree(1);
        declare(second, "q", "quorum");
        declare(second, "other", "quorum");
        second.drain(true);
        assertThat(await(second.clusterNode().awaitHandOver(10_000))).isTrue();
        assertThat(List.of(set(second, "q"), set(second, "other")))
                .allMatch(set -> set.inSync().size() == 3)
                .extracting(set -> set.leader().node())
                .containsExactlyInAnyOrder(first.id(), third.id());
        second.drain(false);
        cluster.run(500);
        declare(second, "new", "quorum");
        assertThat(set(second, "new").leader().node()).isEqualTo(second.id());
    }

    @Test
    void aDrainedNodeStopsOnlyAFewOfItsQueuesAtATime() throws IOException {
        startThree(1);
        List<String> names = IntStream.range(0, 40).mapToObj(i -> "q" + i).toList();
        names.forEach(name -> run(second, declaration(second, name, "quorum")));
        cluster.run(2_000);
        List<Long> led = new ArrayList<>(List.of(40L));
        second.observe(catalog -> led.add(names.stream()
                .filter(name -> set(second, name).leader().node().equals(second.id()))
                .count()));

        second.drain(true);

        assertThat(await(second.clusterNode().awaitHandOver(10_000))).isTrue();
        assertThat(led).endsWith(0L);
        assertThat(IntStream.range(1, led.size())
                        .mapToLong(i -> led.get(i - 1) - led.get(i))
                        .max())
                .hasValue(8);
    }

    @Test
    void aNodeThatIsDrainedWithoutAMajorityDoesNotWaitForLeaderTransfers() throws IOException {
        startThree(1);
        declare(first, "q", "quorum");
        second.crash();
        third.crash();
        cluster.run(100);
        first.drain(true);
        assertThat(await(first.clusterNode().awaitHandOver(60_000))).isFalse();
    }

    @Test
    void theFirstNodesQueuesGrowToThreeReplicasWhenNodesJoin() throws IOException {
        found();
        for (int i = 0; i < 7; i++) {
            declare(first, "q" + i, "quorum");
        }
        cluster.add();
        cluster.add();
        cluster.await(
                "three replicas in sync",
                30_000,
                () -> catalog(first).vhost("/").queues().stream()
                        .map(QueueRecord::replicas)
                        .allMatch(set -> set != null && set.inSync().size() == 3 && set.minimum() == 2));
    }

    @Test
    void aQueueGrowsOnlyOntoANodeWithSpareDiskSpaceForTwiceItsSize() throws IOException {
        found();
        declare(first, "q", "quorum");
        SimulatedClient publisher =
                new SimulatedClient(first.broker(), 1, first.broker().loops().get(0), (channel, method, content) -> {});
        publisher.send(1, new Method.ChannelOpen());
        publisher.publish(1, "", "q", SimulatedClient.PERSISTENT, "x".repeat(10_000));
        long[] spareBytes = {20_000};
        cluster.add().clusterNode().controller().measureDisk(() -> spareBytes[0]);
        cluster.run(5_000);
        assertThat(set(first, "q").nodes()).containsExactly(first.id());
        spareBytes[0] = 25_000;
        cluster.await("a second replica", 61_000, () -> set(first, "q").inSync().size() == 2);
    }

    @Test
    void noQueueGrowsWhileReconciliationIsDisabled() throws IOException {
        found();
        first.clusterNode().controller().growQueues(false);
        declare(first, "q", "quorum");
        cluster.add();
        cluster.run(5_000);
        assertThat(set(first, "q").nodes()).containsExactly(first.id());
    }

    @Test
    void aReplicaIsReplacedWhenItsNodeIsForgottenAndNotBefore() throws IOException {
        startThree(1);
        declare(first, "q", "quorum");
        ClusteredNode fourth = cluster.add();
        cluster.lose(second);
        cluster.run(10_000);
        assertThat(set(first, "q").nodes()).containsExactlyInAnyOrder(first.id(), second.id(), third.id());
        await(first.cluster().forget(second.id()));
        cluster.await("a new replica", 10_000, () -> set(first, "q").inSync().contains(fourth.id()));
    }

    @Test
    void aMoveIsCancelledWhenItsTargetStaysDown() throws IOException {
        startThree(1);
        declare(first, "c", "classic");
        second.crash();
        run(first, new Command.MoveQueue("/", "c", second.id()));
        cluster.run(50_000);
        assertThat(set(first, "c").isMove()).isTrue();
        cluster.await("the end of the move", 15_000, () -> !set(first, "c").isMove());
        assertThat(set(first, "c").nodes()).containsExactly(first.id());
    }
}
