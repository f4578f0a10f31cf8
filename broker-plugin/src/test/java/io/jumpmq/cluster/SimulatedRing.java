package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** The fixture of tests with an ordered ring on one node with simulated disks. */
abstract class SimulatedRing {
    static final List<String> QUEUES = List.of("a", "b", "c", "d", "e");
    static final long TIMEOUT_MILLIS = 5_000;

    private final Simulation simulation = Simulation.inOrder(1_700_000_000_000L);
    private final List<QueueEvent> events = new ArrayList<>();
    private SimulatedDisks disks = SimulatedDisks.empty();
    final List<RingClient> clients = new ArrayList<>();
    SimulatedNode node;
    RingClient publisher;

    static List<Map<String, Object>> kinds() {
        return List.of(
                Map.of(),
                Map.of("x-max-priority", 9),
                Map.of("x-queue-type", "quorum"),
                Map.of("x-elastic", true),
                Map.of("x-elastic", true, "x-balance", "free"));
    }

    /** Declares all queues with these arguments. Queue a gets all keys and the message "old". */
    void start(Map<String, Object> kind) throws IOException {
        declare(TIMEOUT_MILLIS, kind, kind);
        publish("old");
    }

    /** Declares the ring and its queues, and gives all keys to queue a. */
    void declare(long timeoutMillis, Map<String, Object> ofA, Map<String, Object> ofOthers) throws IOException {
        boot();
        command(RingCatalogCommands.declareRing(node, timeoutMillis));
        QUEUES.forEach(
                queue -> command(RingCatalogCommands.declareQueue(node, queue, queue.equals("a") ? ofA : ofOthers)));
        moveTo("a");
    }

    void boot() throws IOException {
        node = new SimulatedNode(simulation, disks.open(simulation), new SimulatedNode.Shape(2, 1 << 24, 1 << 24));
        node.broker().queues().reportTo((queue, event) -> events.add(event));
        clients.clear();
        publisher = connect();
    }

    void crash() throws IOException {
        node.kill();
        disks = disks.crash(new SplittableRandom(1));
        boot();
    }

    /** The events of this type that the queues have reported, including those before a crash. */
    <E extends QueueEvent> List<E> events(Class<E> kind) {
        return events.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    RingClient connect() {
        RingClient client = new RingClient(node, clients.size() + 1);
        clients.add(client);
        return client;
    }

    RingClient consume(String queue) {
        RingClient consumer = connect().consume(queue, 1);
        run(200);
        return consumer;
    }

    void run(long millis) {
        for (long passed = 0; passed < millis; passed += 10) {
            node.advance(10);
            clients.forEach(RingClient::listen);
        }
        assertThat(node.failures()).isEmpty();
    }

    void command(Command command) {
        CompletableFuture<?> done = node.broker().commands().administer(List.of(command));
        run(10);
        assertThat(done).isCompleted();
    }

    void moveTo(String queue) {
        command(RingCatalogCommands.moveTo(QUEUES, queue));
    }

    void bind(String queue) {
        command(new Command.Bind(
                VHOST,
                RING,
                DestinationKind.QUEUE,
                queue,
                "1",
                FieldTable.EMPTY,
                node.broker().operator()));
    }

    void delete(String queue) {
        command(new Command.DeleteQueue(VHOST, queue, node.vhost().queue(queue).id()));
    }

    /** Pauses or resumes a key, as an operator. */
    void act(String queue, KeyOperations.Action action, String key) {
        QueueLeader leader =
                node.broker().queues().localQueue(node.vhost().queue(queue).id());
        Loop loop = node.loops().get(0);
        loop.submit(
                keys -> keys.act(loop, action, key.getBytes(UTF_8), KeyOperations.ANY_POSITION, reply -> {}),
                leader.keys());
        run(100);
    }

    void publish(String body) {
        publisher.publish("key", body);
        run(100);
    }

    void ack(RingClient consumer, String expected) {
        assertThat(consumer.held()).containsExactly(expected);
        consumer.ack();
        run(200);
    }
}
