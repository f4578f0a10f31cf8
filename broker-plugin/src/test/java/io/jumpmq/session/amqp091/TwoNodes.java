package io.jumpmq.session.amqp091;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;

/** Two test brokers, named near and far, that share a catalog and reach each other's queues. Their links can be cut. */
final class TwoNodes {
    private static final int NEAR = 1;
    private static final int FAR = 2;

    private final Simulation simulation = SteppedBroker.alone();
    private final SimulatedNetwork network = new SimulatedNetwork(simulation, new SplittableRandom(1));
    private final SimulatedLinks links = new SimulatedLinks(simulation, network, new SplittableRandom(2));

    private final Map<Integer, ClusterQueues> placements = new HashMap<>();
    final SteppedBroker far;
    final SteppedBroker near;

    private TwoNodes(SharedCatalog catalog, boolean isAllFar) {
        far = node(FAR, self(FAR), catalog.join());
        near = node(NEAR, self(isAllFar ? FAR : NEAR), catalog.join());
    }

    /** Creates the brokers with the queues "near" and "far". */
    TwoNodes() {
        this(new SharedCatalog(), false);
        declare("far", far);
        declare("near", near);
        near.settle();
    }

    /** Creates the brokers without queues. Every queue that a client declares will run on the far node. */
    static TwoNodes allQueuesFar() {
        return new TwoNodes(new SharedCatalog(), true);
    }

    private static Incarnation self(int place) {
        return new Incarnation(NodeId.of(0, place), 3);
    }

    /**
     * Creates one of the two brokers.
     *
     * @param clients the node that this broker records as the one to which its clients are connected
     */
    private SteppedBroker node(int place, Incarnation clients, SharedCatalog.Member catalog) {
        SteppedBroker node = new SteppedBroker(simulation, clients, catalog, loops -> {
            ClusterQueues queues = new ClusterQueues(
                    self(place), loops, List.of(BasicFormat.INSTANCE), links.join(place, self(place)));
            placements.put(place, queues);
            return queues;
        });
        catalog.runOn(node.broker().commands().loop());
        Objects.requireNonNull(placements.get(place)).serve(node.broker(), "n" + place);
        return node;
    }

    private void declare(String queue, SteppedBroker home) {
        apply(queue, home, far);
        apply(queue, home, near);
    }

    /** Applies the declaration of a queue that runs on {@code home} to the catalog of {@code node} only. */
    void apply(String queue, SteppedBroker home, SteppedBroker node) {
        node.broker()
                .commands()
                .prepare(List.of(new Command.DeclareQueue(
                        SteppedBroker.VHOST,
                        queue,
                        false,
                        false,
                        false,
                        FieldTable.EMPTY,
                        home.broker().operator())));
    }

    /** Applies a queue's deletion on one node only. */
    void delete(String queue, SteppedBroker node) {
        node.broker()
                .commands()
                .prepare(List.of(new Command.DeleteQueue(
                        SteppedBroker.VHOST,
                        queue,
                        node.vhost().requireQueue(queue).id())));
        // Run an empty turn, at whose end the loop sends its pending messages.
        node.broker().commands().loop().run(() -> {});
    }

    /** The {@link QueuePort} of a queue on the node that leads it. */
    QueuePort queue(String name) {
        return (name.equals("far") ? far : near).vhost().requireQueue(name).port();
    }

    /** Sends the far node a direct reply, and returns the link's statistics. */
    LinkFigures reply(Message message) {
        ClusterQueues from = Objects.requireNonNull(placements.get(NEAR));
        Loop loop = near.broker().loops().get(0);
        loop.run(() -> from.reply(loop, self(FAR).node(), message));
        return from.link(self(FAR).node());
    }

    int openLanes() {
        return links.open();
    }

    /** Holds back all traffic between the nodes. */
    void stall() {
        network.cut(NEAR, FAR);
        network.cut(FAR, NEAR);
    }

    /** Delivers the traffic that was held back. */
    void goOn() {
        network.heal(NEAR, FAR);
        network.heal(FAR, NEAR);
        near.settle();
    }

    /** Breaks all connections between the nodes. */
    void cut() {
        links.reset(NEAR, FAR);
        goOn();
    }

    /** Lets the nodes reconnect. */
    void restore() {
        near.advance(2_000);
    }

    List<Throwable> failures() {
        List<Throwable> all = new ArrayList<>(near.failures());
        all.addAll(far.failures());
        return all;
    }
}
