package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers on all three nodes subscribe to all queues of a ring, whose leaders are on all three nodes too. */
@Tag("slow")
class SpreadClusterTest extends ReplicationScenario {
    private static final List<String> QUEUES =
            IntStream.range(0, 6).mapToObj(i -> "q" + i).toList();

    private final List<Worker> workers = new ArrayList<>();
    private final List<Worker> lastServed = new ArrayList<>(Collections.nCopies(QUEUES.size(), null));
    private final Map<Integer, Integer> lastDone = new HashMap<>();
    private RingClient publisher;
    private int prefetch = 3;
    private int published;
    private int clients;

    private record Held(long tag, int queue, int number) {}

    /** It checks that no other worker holds a delivery of the same queue, and that it gets each message once and in order. */
    private final class Worker implements SimulatedClient.Listener {
        private final SimulatedClient peer;
        private final Deque<Held> held = new ArrayDeque<>();
        private boolean isWorking = true;

        Worker(int node, boolean isPrefetchShared) {
            this(node, isPrefetchShared, QUEUES, FieldTable.EMPTY);
        }

        Worker(int node, boolean isPrefetchShared, List<String> queues, FieldTable arguments) {
            SimulatedNode broker = node(node).broker();
            peer = new SimulatedClient(broker, ++clients, broker.loops().get(0), this, FieldTable.EMPTY);
            peer.send(1, new Method.ChannelOpen());
            peer.send(1, new Method.BasicQos(0, prefetch, isPrefetchShared));
            queues.forEach(queue ->
                    peer.send(1, new Method.BasicConsume(queue, queue, false, false, false, false, arguments)));
            workers.add(this);
        }

        @Override
        public void received(int channel, Method method, SimulatedClient.Content content) {
            if (method instanceof Method.BasicDeliver delivery) {
                int queue = QUEUES.indexOf(delivery.consumerTag());
                assertThat(workers).noneMatch(other -> other != this && other.holds(queue));
                assertThat(delivery.redelivered()).isFalse();
                held.add(new Held(delivery.deliveryTag(), queue, Integer.parseInt(content.body())));
                lastServed.set(queue, this);
            }
        }

        boolean holds(int queue) {
            return held.stream().anyMatch(delivery -> delivery.queue == queue);
        }

        void work() {
            work(2);
        }

        void work(int jobs) {
            peer.listen();
            for (int i = 0; i < jobs && isWorking && !held.isEmpty(); i++) {
                Held done = held.remove();
                assertThat(done.number).isGreaterThan(lastDone.getOrDefault(done.queue, -1));
                lastDone.put(done.queue, done.number);
                peer.send(1, new Method.BasicAck(done.tag, false));
            }
        }
    }

    private ClusteredNode node(int index) {
        return cluster.nodes().get(index);
    }

    private void start(String type) throws IOException {
        cluster.start(3, node -> {});
        cluster.command(node(0), RingCatalogCommands.declareRing(node(0).broker(), 30_000));
        Map<String, Object> arguments = Map.of("x-queue-type", type, "x-single-active-consumer", true);
        for (int i = 0; i < QUEUES.size(); i++) {
            ClusteredNode home = node(i % 3);
            cluster.command(home, RingCatalogCommands.declareQueue(home.broker(), QUEUES.get(i), arguments));
            cluster.command(home, RingCatalogCommands.bind(home.broker(), QUEUES.get(i)));
        }
        publisher = new RingClient(node(0).broker(), ++clients);
    }

    private void spread(boolean on) {
        Policy policy = Policy.of("p", RING, Policy.Target.EXCHANGES, 0, Map.of("spread-consumers", on), false);
        cluster.command(node(0), new Command.SetPolicy(VHOST, policy));
    }

    private void run(int seconds) {
        for (int turn = 0; turn < seconds * 10; turn++) {
            publisher.publish("", QUEUES.get(published % QUEUES.size()), Integer.toString(published++), 0);
            cluster.run(100);
            publisher.listen();
            workers.forEach(Worker::work);
        }
    }

    /** Each worker needs this time for a job. Nothing is published meanwhile. */
    private void runJobs(int count, long jobMillis) {
        for (int job = 0; job < count; job++) {
            cluster.run(jobMillis);
            workers.forEach(worker -> worker.work(1));
        }
    }

    private List<Integer> shares() {
        return workers.stream()
                .map(worker -> Collections.frequency(lastServed, worker))
                .toList();
    }

    private long handOvers(int... nodes) {
        return IntStream.of(nodes)
                .mapToLong(i -> node(i).broker().broker().counters().events().of(NodeCounters.Event.CONSUMER_HAND_OVER))
                .sum();
    }

    @Test
    void aWorkerThatStartsRightAfterThePolicyDoesNotTakeTheBacklog() throws IOException {
        start("quorum");
        run(30);
        prefetch = 0;

        spread(true);
        Worker first = new Worker(1, false);
        cluster.run(600);
        first.peer.listen();

        assertThat(first.held).hasSizeBetween(1, published / 6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aPolicySpreadsTheQueuesWhileItIsOn(String type) throws IOException {
        start(type);
        boolean isPrefetchShared = type.equals("classic"); // A quorum queue refuses that.
        new Worker(0, isPrefetchShared);
        run(1);
        new Worker(1, isPrefetchShared);
        new Worker(2, isPrefetchShared);
        run(5);
        assertThat(shares()).containsExactly(6, 0, 0);

        spread(true);
        run(6);
        assertThat(shares()).containsExactly(2, 2, 2);
        assertThat(handOvers(0, 1, 2)).isEqualTo(4);

        spread(false);
        new Worker(1, isPrefetchShared);
        run(6);
        assertThat(shares()).containsExactly(2, 2, 2, 0);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "true, false"})
    void nothingMovesAfterAFailover(boolean holdDeliveries, boolean policyStays) throws IOException {
        start("quorum");
        spread(true);
        new Worker(0, false);
        run(2); // Each leader now serves this worker before its final one.
        IntStream.range(1, 6).forEach(i -> new Worker(i % 2, false));
        run(6);
        assertThat(shares()).containsOnly(1);
        List<Worker> before = List.copyOf(lastServed);
        long handOversBefore = handOvers(0, 1);

        workers.forEach(worker -> worker.isWorking = !holdDeliveries);
        spread(policyStays);
        run(1);
        for (int turn = 0; turn < 3; turn++) {
            cluster.run(100);
            workers.forEach(Worker::work);
        }
        faults.crash(node(2));
        cluster.run(15_000);
        workers.forEach(worker -> worker.isWorking = true);
        Collections.fill(lastServed, null);
        run(5);

        assertThat(lastServed).isEqualTo(before);
        assertThat(handOvers(0, 1)).isEqualTo(handOversBefore);
    }

    @Test
    void aNameMakesOneWorkerOfSeveralConnections() throws IOException {
        start("quorum");
        spread(true);
        for (String name : List.of("a", "b", "c", "d", "e", "f")) {
            FieldTable arguments = FieldTable.of(Map.of("x-member-id", name));
            QUEUES.forEach(queue -> new Worker(workers.size() % 3, false, List.of(queue), arguments));
        }
        run(3);

        assertThat(lastServed.stream().map(connection -> workers.indexOf(connection) / QUEUES.size()))
                .containsExactlyInAnyOrder(0, 1, 2, 3, 4, 5);
    }

    @Test
    void queuesThatLeaveTheRingNoLongerCount() throws IOException {
        start("classic");
        spread(true);
        IntStream.range(0, 3).forEach(node -> new Worker(node, false));
        run(6);
        assertThat(shares()).containsOnly(2);

        for (String queue : QUEUES.subList(3, 6)) {
            cluster.command(node(0), new Command.RetireQueues(VHOST, RING, List.of(queue), OptionalLong.empty()));
        }
        run(10);
        assertThat(lastServed.subList(0, 3)).containsExactlyInAnyOrderElementsOf(workers);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 450, 800, 1_500})
    void theFirstWorkerHandsItsQueuesOverAsSoonAsItHasWorkedThroughItsLine(int jobMillis) throws IOException {
        start("classic");
        spread(true);
        run(30);
        prefetch = 2;
        new Worker(0, false);
        runJobs(1, jobMillis);
        IntStream.range(1, QUEUES.size()).forEach(i -> new Worker(i % 3, false));

        runJobs(QUEUES.size() * prefetch + 3, jobMillis);

        assertThat(shares()).containsOnly(1);
    }
}
