package io.jumpmq.cluster;

import static io.jumpmq.simulation.SimulatedNode.VHOST;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** A simulated cluster for tests of what clients see, whichever protocol they speak. All times are simulated. */
public final class ThreeBrokers {
    /** The node that leads the catalog, and survives every test. */
    public static final int STABLE = 0;

    /** The first leader of the queues. */
    public static final int LEADER = 1;

    public static final int THIRD = 2;

    private final ClusterOfBrokers cluster =
            new ClusterOfBrokers(new SplittableRandom(Long.getLong("seed", 1)), Flaw.none());
    private final List<Runnable> listeners = new ArrayList<>();

    public ThreeBrokers() throws IOException {
        this(1);
    }

    public ThreeBrokers(int loops) throws IOException {
        cluster.addThree(node -> node.loops(loops));
        await(
                "replication",
                () -> cluster.nodes().stream()
                        .allMatch(node -> node.hasBegun()
                                && node.broker().broker().catalog().cluster().replicates()));
    }

    public SimulatedNode node(int index) {
        return at(index).broker();
    }

    private ClusteredNode at(int index) {
        return cluster.nodes().get(index);
    }

    // Queues.

    public QueueRecord queue(int node, String name) {
        return node(node).vhost().queue(name);
    }

    public void declareQuorum(String name, Map<String, Object> arguments) {
        Map<String, Object> all = new HashMap<>(arguments);
        all.put("x-queue-type", "quorum");
        declare(LEADER, name, false, all);
        await("three replicas", () -> queue(STABLE, name).replicas().inSync().size() == 3 && isLedBy(name, LEADER));
        run(200);
    }

    public void declare(int node, String name, boolean autoDelete, Map<String, Object> arguments) {
        FieldTable table = FieldTable.of(arguments);
        command(new Command.DeclareQueue(
                VHOST, name, true, false, autoDelete, table, node(node).broker().operator()));
        run(200);
    }

    private CompletableFuture<?> ask(Command command) {
        return node(STABLE).broker().commands().administer(List.of(command));
    }

    /** Submits a command without waiting. If it is refused, the test fails when time next advances. */
    public void begin(Command command) {
        CompletableFuture<?> answer = ask(command);
        listen(() -> answer.getNow(null));
    }

    private void command(Command command) {
        CompletableFuture<?> answer = ask(command);
        await("an answer to " + command, answer::isDone);
        answer.join();
    }

    public void beginHandOver(String name, int to) {
        begin(new Command.TransferLead(VHOST, name, at(to).id()));
    }

    public void beginMove(String name, int to) {
        begin(new Command.MoveQueue(VHOST, name, at(to).id()));
    }

    public boolean isLedBy(String name, int node) {
        ReplicaSet set = queue(STABLE, name).replicas();
        return set != null && set.leader().node().equals(at(node).id()) && set.successor() == null;
    }

    public void awaitFailover(String name) {
        await("another leader", () -> !isLedBy(name, LEADER));
        run(500);
    }

    // Faults.

    /** Stops a node without closing its connections, so that work sent to it stays unanswered. */
    public void freeze(int node) {
        at(node).pause(true);
    }

    /**
     * Publishes a message straight to a queue, as a router does. The caller may mark the returned publication as routed
     * by an outdated catalog before it is resent.
     */
    public Publication publish(int node, String name, String body, Publication.Settlement answer) {
        Loop loop = at(node).broker().loops().get(0);
        QueuePort port = at(node).broker().vhost().requireQueue(name).port();
        Message message = BasicFormat.INSTANCE.message(
                "", new byte[0], MessageProperties.NONE, body.getBytes(StandardCharsets.UTF_8));
        Publication publication = new Publication(message, 0, 1, loop, answer);
        loop.submit(sent -> port.publish(loop, sent), publication);
        return publication;
    }

    public void thaw(int node) {
        at(node).pause(false);
    }

    public void crash(int node) {
        at(node).crash();
    }

    public void start(int node) throws IOException {
        cluster.start(at(node));
    }

    /** Whether a node has caught up since its start, which is when a real one reports ready. */
    public boolean isReady(int node) {
        return at(node).hasBegun();
    }

    /** Resets the connections between two nodes, and loses what was in flight on them. */
    public void breakLanes(int one, int other) {
        cluster.links().reset(at(one).place(), at(other).place());
        cluster.network().heal(at(one).place(), at(other).place());
        cluster.network().heal(at(other).place(), at(one).place());
    }

    /** Holds back what one node sends to another, until {@link #breakLanes}. */
    public void cut(int from, int to) {
        cluster.network().cut(at(from).place(), at(to).place());
    }

    // Time.

    /** Registers an action that runs after each time step, such as a client reading its socket. */
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    public long nowMillis() {
        return cluster.nowMillis();
    }

    public void run(long millis) {
        for (long left = millis; left > 0; left -= 10) {
            cluster.run(Math.min(left, 10));
            listeners.forEach(Runnable::run);
        }
    }

    public void await(String what, BooleanSupplier condition) {
        for (long end = nowMillis() + 60_000; !condition.getAsBoolean(); run(10)) {
            if (nowMillis() > end) {
                throw new AssertionError("timed out waiting for " + what + cluster.describe());
            }
        }
    }
}
