package io.jumpmq.session.amqp091;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.security.Authenticator;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A single-threaded test broker without a store, on a clock that the test advances. It has two loops and runs its tasks
 * in FIFO order. All clients are on one loop, and get a tick each second.
 */
final class SteppedBroker {
    static final String VHOST = SimulatedNode.VHOST;
    private static final long TICK_MILLIS = 1_000;
    private static final long CONNECTION_BYTES = 1L << 30;

    private final List<SteppedClient> clients = new ArrayList<>();
    private final Simulation simulation;
    private final SimulatedNode node;
    private long connections;

    /** Creates a broker with the virtual host "/" and the user guest. */
    SteppedBroker() {
        this(Long.MAX_VALUE, CONNECTION_BYTES);
    }

    /** A broker with these memory limits for messages and for connections. */
    SteppedBroker(long memoryBytes, long connectionBytes) {
        this(alone(), new SimulatedNode.Shape(2, memoryBytes, connectionBytes), new NodeStorage.Volatile());
    }

    /** A broker in a cluster, whose queues may run on other nodes. */
    SteppedBroker(
            Simulation simulation,
            Incarnation self,
            CatalogLog catalogLog,
            Function<List<Loop>, QueuePlacement> placement) {
        this(
                simulation,
                new SimulatedNode.Shape(2, Long.MAX_VALUE, CONNECTION_BYTES, placement),
                new NodeStorage.Volatile(self, catalogLog));
    }

    /** A broker with this catalog log. */
    SteppedBroker(CatalogLog catalogLog) {
        this(
                alone(),
                new SimulatedNode.Shape(2, Long.MAX_VALUE, CONNECTION_BYTES),
                new NodeStorage.Volatile(TestIds.NODE, catalogLog));
    }

    SteppedBroker(Simulation simulation, SimulatedNode.Shape shape, NodeStorage storage) {
        this.simulation = simulation;
        try {
            node = new SimulatedNode(simulation, storage, shape);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Simulation alone() {
        return Simulation.inOrder(1_700_000_000_000L);
    }

    SteppedClient connect(ConnectionSettings settings) {
        SteppedClient client = new SteppedClient(this, ++connections, settings);
        clients.add(client);
        return client;
    }

    Broker broker() {
        return node.broker();
    }

    VirtualHost vhost() {
        return node.vhost();
    }

    Authenticator authenticator() {
        return node.authenticator();
    }

    /** The loop of all connections. Queues run on this loop and on one other. */
    Loop loop() {
        return node.loops().get(1);
    }

    void execute(Runnable task) {
        node.execute(loop(), task);
    }

    /** The loop that has queues, but no connection. */
    Loop otherLoop() {
        return node.loops().get(0);
    }

    void setMessagesPerTurn(int messages) {
        node.setMessagesPerTurn(messages);
    }

    /** Runs one task, and returns false if none is due. */
    boolean step() {
        return node.step();
    }

    /** Stops or continues one loop. */
    void pause(Loop loop, boolean on) {
        node.pause(loop, on);
    }

    void forget(SteppedClient client) {
        clients.remove(client);
    }

    /** Runs all tasks that are due. */
    void settle() {
        node.settle();
    }

    /** Advances the time, with a tick for every connection each second. */
    void advance(long millis) {
        long end = nowMillis() + millis;
        while (nowMillis() < end) {
            node.advance(Math.min(end - nowMillis(), TICK_MILLIS));
            List.copyOf(clients).forEach(SteppedClient::tick);
            settle();
        }
    }

    /** Advances the time without running anything, as when the whole process is paused. */
    void standStill(long millis) {
        simulation.standStill(millis);
    }

    /** The internal errors so far. */
    List<Throwable> failures() {
        return node.failures();
    }

    long backlog() {
        return node.loops().stream().mapToLong(Loop::backlog).sum();
    }

    long nowMillis() {
        return simulation.nowMillis();
    }
}
