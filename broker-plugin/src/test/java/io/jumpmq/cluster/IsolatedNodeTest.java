package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the clients of a node see when the node loses most of its cluster, through a partition or because nodes stop. */
class IsolatedNodeTest extends ReplicationScenario {
    /** The time within which an isolated node sends its clients away. */
    private static final long NOTICE_MILLIS = 6_000;

    @BeforeEach
    void checkIsolation() {
        cluster.checkIsolation();
    }

    private static String fault(ClusteredNode node) {
        return node.clusterNode().fitness().fault();
    }

    private void expectService(ClusteredNode node, List<QueueClient> clients, long millis) {
        for (long passed = 0; passed < millis; passed += 100) {
            cluster.tick(100);
            assertThat(fault(node)).isEmpty();
            assertThat(clients).allMatch(QueueClient::isOpen);
        }
    }

    /** The first node leads the catalog, the second one leads the queue, and the third one leads neither. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void anIsolatedNodeSendsItsClientsAwayAndLeavesServiceUntilThePartitionEnds(int index) throws IOException {
        start(3);
        ClusteredNode alone = cluster.nodes().get(index);
        ClusteredNode other = cluster.nodes().get((index + 1) % 3);
        publish(alone, 3);
        QueueClient consumer = hold(alone, 1);
        QueueClient bystander = hold(other, 1);

        faults.isolate(alone);
        QueueClient publisher = send(alone);
        QueueClient getter = cluster.connect(alone, queue);
        cluster.run(2_500);
        getter.get();
        cluster.run(NOTICE_MILLIS - 2_500);

        assertThat(List.of(consumer, publisher, getter)).noneMatch(QueueClient::isOpen);
        assertThat(publisher.confirmed).isEmpty();
        assertThat(fault(alone)).contains("links to most of its cluster are down");
        publish(other, 1);
        expectService(other, List.of(bystander), 1_000);

        faults.healNetwork();
        cluster.await("the node serves", 5_000, () -> fault(alone).isEmpty());
        publish(alone, 1);
    }

    @Test
    void anIsolatedNodeKeepsServingItsClassicQueueAndSendsEveryClientOfAQuorumQueueAway() throws IOException {
        start(3);
        QueueHistory own = cluster.declare(leader, "own", Map.of());
        QueueClient local = cluster.connect(leader, own).consume(1);
        QueueClient late = cluster.connect(leader, queue);
        faults.isolate(leader);
        QueueClient early = send(leader);

        expectService(leader, List.of(local, late), NOTICE_MILLIS);
        assertThat(early.isOpen()).isFalse();

        late.publish(1);
        List<QueueClient> others =
                List.of(late, send(leader), cluster.connect(leader, queue).consume(1));
        QueueClient newLocal = cluster.connect(leader, own);
        cluster.run(20);
        assertThat(others).noneMatch(QueueClient::isOpen);

        newLocal.publish(1);
        expectService(leader, List.of(local, newLocal), 8_000);
        assertThat(local.received()).hasSize(1).isEqualTo(newLocal.confirmed);

        faults.healNetwork();
        cluster.await("the end of the isolation", () -> !leader.isIsolated());
        publish(leader, 1);
    }

    @Test
    void theAttemptsOfAPublisherThatIsSentAwayDoNotArriveAfterThePartition() throws IOException {
        start(3);
        cluster.declare(leader, "own", Map.of());
        QueueClient early = send(leader);
        awaitConfirms(early);
        faults.isolate(leader);
        cluster.await("the close", NOTICE_MILLIS, () -> !early.isOpen());
        for (int attempt = 0; attempt < 5; attempt++) {
            QueueClient refused = send(leader);
            cluster.await("the close", 100, () -> !refused.isOpen());
        }
        QueueClient moved = send(follower);
        awaitConfirms(moved);

        faults.healNetwork();
        QueueClient consumer = cluster.connect(follower, queue).consume(100);
        cluster.run(20_000);
        assertThat(consumer.received()).containsExactly(early.confirmed.get(0), moved.confirmed.get(0));
    }

    /** The first node leads the catalog, and the second one leads the queue. */
    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "1, false", "1, true"})
    void anElectionOrAFailoverSendsNoNewClientAway(int index, boolean isSilent) throws IOException {
        start(3);
        ClusteredNode lost = cluster.nodes().get(index);
        if (isSilent) {
            faults.isolate(lost);
        } else {
            faults.crash(lost);
        }
        List<QueueClient> publishers = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            publishers.add(send(cluster.nodes().get(2)));
            cluster.run(500);
        }
        publishers.forEach(this::awaitConfirms);
    }

    @Test
    void bothNodesOfAMinorityLeaveService() throws IOException {
        start(5);
        List<ClusteredNode> minority = cluster.nodes().subList(3, 5);
        List<ClusteredNode> majority = cluster.nodes().subList(0, 3);
        for (ClusteredNode one : minority) {
            for (ClusteredNode other : majority) {
                faults.cut(one, other);
                faults.cut(other, one);
            }
        }
        cluster.run(NOTICE_MILLIS);
        assertThat(cluster.nodes()).filteredOn(node -> fault(node).isEmpty()).isEqualTo(majority);
    }

    @Test
    void aBriefIsolationClosesNoConnection() throws IOException {
        start(3);
        faults.isolate(follower);
        QueueClient publisher = send(follower);
        expectService(follower, List.of(publisher), 3_500);
        faults.healNetwork();
        expectService(follower, List.of(publisher), 4_000);
        awaitConfirms(publisher);
    }

    /** In a cluster of two, this is an ordinary restart of the only voter. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void theLastRunningNodeKeepsItsClientsUntilTheOthersReturn(int nodes) throws IOException {
        start(nodes);
        QueueClient consumer = cluster.connect(leader, queue).consume(1);
        cluster.run(100);
        cluster.nodes().stream().filter(node -> node != leader).forEach(faults::crash);
        QueueClient publisher = send(leader);

        expectService(leader, List.of(consumer, publisher), 15_000);

        faults.healAll();
        awaitConfirms(publisher);
        cluster.await("the delivery", () -> consumer.held().size() == 1);
    }

    @Test
    void theFirstNodeToReturnAfterAllHaveStoppedIsInService() throws IOException {
        start(3);
        cluster.nodes().forEach(faults::crash);
        faults.start(leader);
        expectService(leader, List.of(), 15_000);
    }

    @Test
    void inAClusterOfTwoOnlyTheNodeWithoutAVoteLeavesService() throws IOException {
        start(2);
        faults.isolate(leader);
        expectService(cluster.nodes().get(0), List.of(), NOTICE_MILLIS);
        assertThat(fault(leader)).isNotEmpty();
    }
}
