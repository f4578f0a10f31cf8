package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A delayed exchange in a simulated cluster of three nodes. {@code -Dseed} chooses other delays and another order of
 * steps.
 */
class DelayedMessagesTest {
    private static final int CHANNEL = 1;
    private static final int MINUTE = 60_000;
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");

    private final long seed = Long.getLong("seed", 1);
    private final SplittableRandom random = new SplittableRandom(seed);
    private final ClusterOfBrokers cluster = new ClusterOfBrokers(random.split(), Flaw.none());
    private final ClusteredNode other = cluster.addThree();
    private final ClusteredNode leader = cluster.nodes().get(1);
    private final ClusteredNode third = cluster.nodes().get(2);

    /** The earliest time at which each message may arrive, by body and in the order of publishing. */
    private final Map<String, Long> due = new LinkedHashMap<>();

    private long confirmed;
    private int clients;

    DelayedMessagesTest() throws IOException {
        FieldTable arguments = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        connect(leader, new ArrayList<>())
                .send(
                        CHANNEL,
                        new Method.ExchangeDeclare(
                                "later", "x-delayed-message", false, true, false, false, false, arguments));
        cluster.run(1_000);
        await("three replicas", () -> holding(other).replicas().inSync().size() == 3);
    }

    @Test
    void confirmedMessagesSurviveTheLossOfTheirLeader() {
        bind(other, "q", QUORUM);
        publish(third, 40, 30_000);
        assertThat(holding(other).leaderNode().node()).isEqualTo(leader.id());

        leader.crash();

        assertThat(consume(other, "q")).isEqualTo(inDueOrder());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, MINUTE})
    void confirmedMessagesSurviveACrashOfAllNodes(int downMillis) throws IOException {
        bind(other, "q", QUORUM);
        publish(third, 40, 30_000);

        cluster.nodes().forEach(ClusteredNode::crash);
        cluster.run(downMillis);
        for (ClusteredNode node : cluster.nodes()) {
            node.start(null);
            cluster.run(random.nextInt(1 << random.nextInt(14)));
        }
        await("a start", () -> cluster.nodes().stream().allMatch(ClusteredNode::hasBegun));

        assertThat(consume(other, "q")).isEqualTo(inDueOrder());
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void slowFollowersAfterARestartCauseNoDuplicates(String type) throws IOException {
        bind(other, "q", Map.of("x-queue-type", type));
        publish(third, 40, 30_000);
        cluster.nodes().forEach(ClusteredNode::crash);
        cluster.run(MINUTE);
        for (ClusteredNode node : cluster.nodes()) {
            node.start(null);
        }
        for (int steps = 0; restartedLeader() == null; steps++) {
            assertThat(steps).as("steps until the holding queue has a leader").isLessThan(1_000_000);
            cluster.runPartly(5);
        }

        ClusteredNode first = restartedLeader();
        stallAllBut(first, 3_000);
        assertThat(first.broker().broker().queues().runs(holding(first)))
                .as("the queue runs before a follower is in sync")
                .isFalse();
        await("a start", () -> cluster.nodes().stream().allMatch(ClusteredNode::hasBegun));

        assertThat(consume(other, "q")).isEqualTo(inDueOrder());
    }

    @Test
    void aLeaderThatLosesItsFollowersForAWhileDoesNotReleaseMessagesAgain() {
        bind(other, "q", QUORUM);
        CompletableFuture<Void> transfer = other.cluster().transferLeadership(leader.id());
        await("the catalog's new leader", transfer::isDone); // A stalled catalog leader would cause a failover.
        publish(third, 40, 1_000);

        stallAllBut(leader, 4_000);

        assertThat(consume(other, "q")).isEqualTo(inDueOrder());
    }

    /**
     * The node whose current incarnation leads the delayed exchange's internal queue, according to its own catalog;
     * null if there is none.
     */
    private ClusteredNode restartedLeader() {
        return cluster.nodes().stream()
                .filter(node -> holding(node).replicas().hasLeader())
                .filter(node ->
                        holding(node).replicas().leader().equals(node.store().incarnation()))
                .findAny()
                .orElse(null);
    }

    private void stallAllBut(ClusteredNode running, long millis) {
        List<ClusteredNode> stalled =
                cluster.nodes().stream().filter(node -> node != running).toList();
        stalled.forEach(node -> node.pause(true));
        cluster.run(millis);
        stalled.forEach(node -> node.pause(false));
    }

    @Test
    void aDrainedNodeTransfersLeadershipWithoutDuplicates() {
        bind(other, "q", QUORUM);
        publish(third, 40, 500);

        other.owes(other.broker().broker().commands().administer(List.of(new Command.DrainNode(leader.id(), true))));

        assertThat(consume(other, "q")).isEqualTo(inDueOrder());
        assertThat(holding(other).leaderNode().node()).isNotEqualTo(leader.id());
    }

    @Test
    void aDestinationThatIsDownGetsItsMessagesLaterAndDelaysNoOther() throws IOException {
        bind(other, "up", Map.of());
        bind(third, "down", Map.of());
        publish(leader, 40, 10_000);
        List<QueueEvent> reported = new ArrayList<>();
        leader.broker().broker().queues().reportTo((queue, event) -> reported.add(event));
        third.crash();

        assertThat(consume(other, "up")).isEqualTo(inDueOrder());
        assertThat(reported).containsExactly(new QueueEvent.Retrying("exchange 'later' in vhost '/'", "down"));
        assertThat(holding(leader).port().figures().ready()).isEqualTo(40);
        third.start(null);
        await("a start", third::hasBegun);

        assertThat(consume(third, "down")).isEqualTo(inDueOrder());
        await("the confirms", () -> holding(leader).port().figures().ready() == 0);
        assertThat(other.broker()
                        .vhost()
                        .queue("up")
                        .port()
                        .figures()
                        .counters()
                        .deliveredNoAck())
                .isEqualTo(40);
    }

    @Test
    void aPublishIsNotConfirmedWithoutAMajority() {
        SimulatedClient publisher = connect(leader, new ArrayList<>());
        cluster.run(500);
        other.crash();
        third.crash();

        publisher.publish(CHANNEL, "later", "", delayed(MINUTE), "alone");
        cluster.run(10_000);
        publisher.listen();

        assertThat(confirmed).isZero();
    }

    private void await(String what, BooleanSupplier condition) {
        cluster.await(what + " with -Dseed=" + seed, 3 * MINUTE, condition);
    }

    private static QueueRecord holding(ClusteredNode node) {
        return node.broker().vhost().exchange("later").holdingQueue();
    }

    private SimulatedClient connect(ClusteredNode node, List<String> bodies) {
        SimulatedNode broker = node.broker();
        SimulatedClient client =
                new SimulatedClient(broker, ++clients, broker.loops().get(0), (channel, method, content) -> {
                    if (method instanceof Method.BasicAck ack) {
                        confirmed = ack.deliveryTag();
                    } else if (content != null) {
                        assertThat(cluster.nowMillis()).isGreaterThanOrEqualTo(due.get(content.body()));
                        bodies.add(content.body());
                    }
                });
        client.send(CHANNEL, new Method.ChannelOpen());
        client.send(CHANNEL, new Method.ConfirmSelect(false));
        return client;
    }

    private void bind(ClusteredNode node, String queue, Map<String, Object> arguments) {
        SimulatedClient client = connect(node, new ArrayList<>());
        client.send(
                CHANNEL, new Method.QueueDeclare(queue, false, true, false, false, false, FieldTable.of(arguments)));
        client.send(CHANNEL, new Method.QueueBind(queue, "later", "", false, FieldTable.EMPTY));
        cluster.run(1_000);
    }

    private static MessageProperties delayed(long millis) {
        return SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("x-delay", millis)));
    }

    /**
     * Publishes messages with random delays. The delays are equal or whole seconds apart, so the time that the
     * publishes take does not change their order.
     */
    private void publish(ClusteredNode node, int count, long shortestDelay) {
        SimulatedClient publisher = connect(node, new ArrayList<>());
        for (int i = 0; i < count; i++) {
            long delay = shortestDelay + 1_000L * random.nextInt(8);
            due.put("m" + i, cluster.nowMillis() + delay);
            publisher.publish(CHANNEL, "later", "", delayed(delay), "m" + i);
        }
        await("all confirms", () -> {
            publisher.listen();
            return confirmed == count;
        });
    }

    private List<String> inDueOrder() {
        return due.keySet().stream().sorted(Comparator.comparing(due::get)).toList();
    }

    private List<String> consume(ClusteredNode node, String queue) {
        List<String> bodies = new ArrayList<>();
        SimulatedClient consumer = connect(node, bodies);
        consumer.send(CHANNEL, new Method.BasicConsume(queue, "c", false, true, false, false, FieldTable.EMPTY));
        await("all messages", () -> {
            consumer.listen();
            return bodies.size() >= due.size();
        });
        cluster.run(5_000); // This gives duplicates time to arrive.
        consumer.listen();
        return bodies;
    }
}
