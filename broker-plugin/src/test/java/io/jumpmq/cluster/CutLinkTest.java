package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.simulation.SimulatedNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which nodes keep serving clients while links are cut or nodes stall. When a link is cut, the node at one of its ends
 * <i>leaves service</i>, so that its clients must use another node. The first node, n1, leads the catalog. In the
 * parameters, "12" cuts the direction from n1 to n2.
 */
class CutLinkTest extends ReplicationScenario {
    private ClusteredNode node(int number) {
        return cluster.nodes().get(number - 1);
    }

    private static Fitness fitness(ClusteredNode node) {
        return node.clusterNode().fitness();
    }

    private List<ClusteredNode> serving() {
        return cluster.nodes().stream()
                .filter(node -> node.isUp() && fitness(node).fault().isEmpty())
                .toList();
    }

    private void cut(String ways) {
        for (String way : ways.split(" ", -1)) {
            faults.cut(node(way.charAt(0) - '0'), node(way.charAt(1) - '0'));
        }
    }

    private void expectServing(List<ClusteredNode> expected, long millis) {
        for (long passed = 0; passed < millis; passed += 100) {
            cluster.tick(100);
            assertThat(serving()).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 12 21", "3, 23"})
    void oneEndOfACutLinkLeavesServiceAndTheOthersServeEveryQuorumQueue(int nodes, String ways) throws IOException {
        cluster.start(nodes, node -> {});
        cluster.nodes().forEach(node -> cluster.declare(node, "of" + node.name(), Map.of("x-queue-type", "quorum")));
        cut(ways);
        List<QueueClient> clients = new ArrayList<>();
        for (ClusteredNode node : cluster.nodes()) {
            cluster.queues().forEach(each -> clients.add(cluster.connect(node, each)));
        }
        clients.forEach(client -> client.publish(1));
        cluster.run(8_000);

        List<ClusteredNode> serving = serving();
        assertThat(serving).hasSize(nodes - 1);
        for (QueueClient client : clients) {
            if (serving.contains(client.node)) {
                assertThat(client.confirmed).as("confirmed to %s", client).hasSize(1);
                client.consume(1);
            } else {
                assertThat(fitness(client.node).fault()).contains("link to node 'n");
                client.close();
            }
        }
        cluster.run(2_000);
        assertThat(clients)
                .filteredOn(client -> serving.contains(client.node))
                .allMatch(client -> client.held().size() == 1);
        expectServing(serving, 10_000);

        faults.healNetwork();
        cluster.await("all nodes serve", 5_000, () -> serving().size() == nodes);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aNodeReturnsToServiceOnlyOnceItKnowsThatItsQueueHasAnotherLeader(boolean catalogLeaderCrashes)
            throws IOException {
        cluster.start(3, node -> {});
        cluster.declare(node(2), "q", Map.of("x-queue-type", "quorum"));
        cut("21");
        cluster.run(8_000);
        long epoch = WorkNodes.leaderEpoch(WorkNodes.record(node(3), "q"));
        assertThat(WorkNodes.leaderEpoch(WorkNodes.record(node(2), "q"))).isLessThan(epoch);
        assertThat(serving()).doesNotContain(node(2));

        faults.healNetwork();
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(100, 0, 0));
        if (catalogLeaderCrashes) {
            faults.crash(node(1));
        }
        for (int millis = 0; millis < 10_000 && !serving().contains(node(2)); millis++) {
            cluster.tick(1);
        }

        assertThat(serving()).contains(node(2));
        assertThat(WorkNodes.leaderEpoch(WorkNodes.record(node(2), "q"))).isGreaterThanOrEqualTo(epoch);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({
        "3, 12",
        "3, 21",
        "3, 32",
        "3, 23 32",
        "3, 21 23",
        "3, 12 13",
        "5, 14 41",
        "5, 24 42",
        "5, 25 35",
        "4, 24"
    })
    void oneEndOfACutLinkLeavesServiceInOtherTopologiesToo(int nodes, String ways) throws IOException {
        oneEndOfACutLinkLeavesServiceAndTheOthersServeEveryQuorumQueue(nodes, ways);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"21, 1, 1, 3", "12 21, 1, 3, 3", "23 32, 2, 1, 1", "23 32, 3, 3, 1"})
    void ofTheTwoEndsOfACutLinkTheOneWithAFullDiskLeavesService(String ways, int full, int queueLeader, int witness)
            throws IOException {
        cluster.start(3, node -> {});
        queue = cluster.declare(node(queueLeader), "q", Map.of("x-queue-type", "quorum"));
        cut(ways);
        cluster.run(8_000);

        faults.fillDisk(node(full));
        QueueClient publisher = cluster.connect(node(witness), queue);
        for (int i = 0; i < 8; i++) {
            publisher.publish(50_000, true);
            cluster.run(60);
        }
        cluster.run(10_000);

        assertThat(publisher.confirmed).hasSize(8);
        assertThat(serving()).hasSize(2).doesNotContain(node(full));
        faults.healDisk(node(full));
        expectServing(serving(), 3_000);
    }

    @Test
    void aNodeThatStartsBehindACutLinkLeavesService() throws IOException {
        start(3);
        faults.crash(node(2));
        cluster.run(100);
        cut("12 21");
        faults.start(node(2));
        cluster.run(7_000);
        assertThat(serving()).containsExactly(node(1), node(3));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aStallOrABriefCutTakesNoNodeOutOfService(int number) throws IOException {
        start(3);
        cut(number + "3 3" + number);
        expectServing(cluster.nodes(), 3_500);
        faults.healNetwork();
        expectServing(cluster.nodes(), 3_000);
        for (int millis : new int[] {1_500, 3_000, 9_000}) {
            faults.pause(node(number));
            expectServing(cluster.nodes(), millis);
            faults.resume(node(number));
            expectServing(cluster.nodes(), 5_000);
        }
    }

    @Test
    void aPeerThatIsSlowToNoticeAFrozenNodeTakesNoNodeOutOfService() throws IOException {
        start(3);
        faults.pause(node(2)); // After a pause, n2 allows its peers a longer silence for a while.
        cluster.run(4_500);
        faults.resume(node(2));
        cluster.run(500);
        faults.pause(node(1));
        expectServing(cluster.nodes(), 12_000);
    }

    @Test
    void anIsolatedNodeWithAClassicQueueKeepsServingButReportsThatItsDeliveriesMayBeReassigned() throws IOException {
        start(3);
        cluster.declare(node(2), "classic", Map.of());
        faults.isolate(node(2));
        expectServing(cluster.nodes(), 5_500);
        assertThat(cluster.nodes())
                .filteredOn(node -> fitness(node).mayHaveLostClaims())
                .containsExactly(node(2));
    }

    @Test
    void aStalledNodeIsListedAsDownWhenItsQueuesFailOver() throws IOException {
        start(3);
        faults.pause(leader);
        awaitFailover();
        assertThat(listsAllAsUp(node(1))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theQueuesOfANodeWithAStalledDiskFailOverAndItsAlarmSaysWhy(int number) throws IOException {
        cluster.start(3, node -> {});
        leader = node(number);
        queue = cluster.declare(leader, "idle", Map.of("x-queue-type", "quorum"));
        faults.stallDisk(leader);
        cluster.run(12_000);
        assertThat(cluster.leader(queue)).isNotSameAs(leader);
        assertThat(node(3).cluster().members().get(number - 1).alarms()).containsExactly("its disk does not respond");
        publish(node(3), 1);
    }

    @Test
    void theQueuesOfANodeThatIsListedAsUpAreReachable() throws IOException {
        cluster.start(3, node -> {});
        queue = cluster.declare(node(2), "classic", Map.of());
        for (int round = 0; round < 8; round++) { // Each break lengthens the backoff before the lanes reopen.
            faults.breakLanes(node(2), node(3));
            cluster.tick(1);
            cluster.await("n2 is listed", () -> listsAllAsUp(node(3)));
            publish(node(3), 1);
        }
    }

    private static boolean listsAllAsUp(ClusteredNode node) {
        return node.cluster().members().stream().allMatch(MemberState::isReachable);
    }
}
