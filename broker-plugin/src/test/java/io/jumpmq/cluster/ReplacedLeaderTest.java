package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a leader that was replaced and cannot learn of that, because its link to the catalog's leader is cut. It still
 * reaches the third node, and so keeps serving its own clients. It must not give them what a worker on that node holds.
 */
class ReplacedLeaderTest extends ReplicationScenario {
    enum Kind {
        PLAIN(Map.of()),
        SINGLE_ACTIVE(Map.of("x-single-active-consumer", true)),
        ELASTIC(Map.of(
                "x-elastic",
                true,
                "x-elastic-buckets",
                QueueHistory.BUCKETS,
                "x-hash-header",
                QueueHistory.KEY_HEADER));

        @SuppressWarnings("ImmutableEnumChecker") // Map.of returns an immutable map.
        final Map<String, Object> arguments;

        Kind(Map<String, Object> arguments) {
            this.arguments = arguments;
        }
    }

    private ClusteredNode catalogLeader;
    private ClusteredNode third;
    private QueueClient worker;
    private QueueClient rival;

    private void startWithRunningJob(Kind kind) throws IOException {
        startWithJob(kind);
        worker = hold(third, 1);
        addRival();
    }

    private void startWithJob(Kind kind) throws IOException {
        start(3, kind.arguments);
        catalogLeader = cluster.brokers.leader();
        third = catalogLeader == follower ? otherFollower : follower;
        publish(leader, 1);
    }

    private void addRival() {
        rival = cluster.connect(leader, queue).consume(1);
        cluster.await("the subscription", rival::isAnswered);
    }

    /** Subscribes without a prefetch limit, and waits for the first delivery. */
    private SimulatedClient consume(SimulatedNode node, boolean noAck) {
        List<Method> received = new ArrayList<>();
        SimulatedClient client = new SimulatedClient(
                node, 1_000, node.loops().get(0), (channel, method, content) -> received.add(method));
        client.send(1, new Method.ChannelOpen());
        client.send(1, new Method.BasicConsume(queue.name, "c", false, noAck, false, false, FieldTable.EMPTY));
        cluster.await("a delivery", () -> {
            client.listen();
            return received.stream().anyMatch(Method.BasicDeliver.class::isInstance);
        });
        return client;
    }

    private SimulatedRouter startWithJobOnLostRouter() throws IOException {
        startWithJob(Kind.ELASTIC);
        SimulatedRouter router = new SimulatedRouter(cluster.brokers, third);
        consume(router.broker(), false);
        addRival();
        router.cutOffFrom(leader);
        return router;
    }

    private void replaceLeader(boolean cutsOutbound, boolean cutsInbound) {
        if (cutsOutbound) {
            faults.cut(leader, catalogLeader);
        }
        if (cutsInbound) {
            faults.cut(catalogLeader, leader);
        }
        awaitFailover();
    }

    @ParameterizedTest
    @CsvSource({
        "ELASTIC, true, true",
        "ELASTIC, true, false",
        "ELASTIC, false, true",
        "SINGLE_ACTIVE, true, true",
        "PLAIN, true, true"
    })
    void aRunningJobStaysWithItsWorker(Kind kind, boolean cutsOutbound, boolean cutsInbound) throws IOException {
        startWithRunningJob(kind);
        replaceLeader(cutsOutbound, cutsInbound);
        cluster.run(8_000);
        assertThat(rival.deliveries).isEmpty();

        worker.ackAll();
        publish(third, 1);
        cluster.await("the next job", 1_000, () -> worker.deliveries.size() == 2);
        assertThat(worker.received()).doesNotHaveDuplicates();
    }

    @Test
    void aRunningJobStaysWithItsWorkerIfTheWorkersLaneBreaksToo() throws IOException {
        startWithRunningJob(Kind.ELASTIC);
        replaceLeader(true, true);
        cluster.run(500);
        faults.breakLanes(third, leader);
        cluster.run(8_000);

        assertThat(rival.deliveries).isEmpty();
    }

    @Test
    void theWorkerContinuesWhenTheReplacedLeaderLeadsAgain() throws IOException {
        startWithRunningJob(Kind.SINGLE_ACTIVE);
        replaceLeader(true, true);
        cluster.run(1_000);
        faults.healNetwork();
        cluster.await("all replicas are in sync", () -> cluster.isSettled(queue));
        handOver(leader);

        worker.ackAll();
        publish(third, 1);
        cluster.await("the next job", 1_000, () -> worker.deliveries.size() == 2);
        assertThat(rival.deliveries).isEmpty();
    }

    /** The worker's node receives nothing from the leader meanwhile, so it never learns that the leader has stopped. */
    @Test
    void theWorkerContinuesWhenTheLeaderLeadsAgainBeforeItsLastAnswersArrive() throws IOException {
        start(5, Kind.SINGLE_ACTIVE.arguments);
        ClusteredNode workersNode = bystanders().stream()
                .filter(node -> node != cluster.brokers.leader())
                .findFirst()
                .orElseThrow();
        publish(leader, 1);
        worker = hold(workersNode, 1);

        faults.cut(leader, workersNode);
        handOver(follower);
        cluster.run(1_500);
        handOver(leader);
        cluster.run(500);
        faults.healNetwork();
        cluster.run(1_000);

        worker.ackAll();
        publish(leader, 1);
        cluster.await("the next job", 1_000, () -> worker.deliveries.size() == 2);
        assertThat(worker.received()).doesNotHaveDuplicates();
    }

    @Test
    void aRunningJobStaysWithItsWorkerOnARouter() throws IOException {
        SimulatedRouter router = startWithJobOnLostRouter();
        replaceLeader(true, true);
        cluster.run(10_000);

        assertThat(rival.deliveries).isEmpty();
        router.kill();
    }

    @Test
    void aLeaderThatStillLeadsRedeliversTheJobOfALostRouter() throws IOException {
        startWithJobOnLostRouter().kill();

        assertThat(millisUntil("the takeover", () -> !rival.deliveries.isEmpty()))
                .isBetween(5_000L, 6_100L);
    }

    @Test
    void aLeaderThatCannotWriteRedeliversTheJobOfALostRouterLater() throws IOException {
        startWithJobOnLostRouter().kill();
        cluster.followers(queue).forEach(node -> node.broker().stallDisk(37_000));

        assertThat(millisUntil("the takeover", () -> !rival.deliveries.isEmpty()))
                .isBetween(35_000L, 36_100L);
    }

    @Test
    void aReplacedLeaderSendsNothingToAnAutoAckConsumerThatHasLeftIt() throws IOException {
        startWithJob(Kind.PLAIN);
        List.copyOf(queue.owed).forEach(queue::release);
        SimulatedClient consumer = consume(third.broker(), true);
        replaceLeader(true, true);
        cluster.run(500);

        expectNoAnswer(send(leader), 1_000);
        assertThat(third.broker().broker().counters().drops().total(DropReason.CONSUMER_GONE))
                .isZero();
        consumer.hangUp();
    }

    /**
     * The limit of the guarantee. The old leader and the new one each deliver a message that no consumer held, because
     * a delivery waits for no other node.
     */
    @Test
    void aMessageThatNoWorkerHeldMayAlsoRunOnTheNodeThatIsDeclaredDown() throws IOException {
        startWithJob(Kind.PLAIN);
        replaceLeader(true, true);

        worker = hold(catalogLeader, 1);
        rival = hold(leader, 1);

        assertThat(rival.received()).isEqualTo(worker.received());
    }
}
