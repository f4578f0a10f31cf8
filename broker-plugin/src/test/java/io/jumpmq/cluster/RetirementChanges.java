package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.cluster.RingOperator.bindings;
import static io.jumpmq.cluster.WorkNodes.retirements;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingState;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Changes the bindings and queues of a {@link KeyedWorkStory}'s ring while a queue retires from it. */
final class RetirementChanges {
    /** An exchange that may be bound to a ring that is not ordered, and the name of its only queue. */
    private static final String SIDE = "side";

    private enum Kind {
        BIND_RETIRING,
        BIND_OTHER,
        UNBIND,
        DELETE,
        EMPTY_RING
    }

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkClients clients;
    private final RingOperator ring;

    /** The kinds that are still to come in this round. Drawing without replacement lets a short run reach them all. */
    private final List<Kind> round = new ArrayList<>();

    private boolean hasEmptiedRing;

    RetirementChanges(WorkContext context, WorkClients clients, RingOperator ring) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.clients = clients;
        this.ring = ring;
    }

    void declare(ClusteredNode node) {
        if (!plan.isOrdered()) {
            cluster.command(node, RingCatalogCommands.declareExchange(node.broker(), SIDE, "fanout"));
            WorkQueue queue = WorkQueue.drawLossless(SIDE, true, false, dice.random());
            cluster.command(node, RingCatalogCommands.declareQueue(node.broker(), SIDE, queue.arguments()));
            cluster.command(node, RingCatalogCommands.bind(node.broker(), SIDE, DestinationKind.QUEUE, SIDE, ""));
            clients.consumeFrom(queue);
        }
    }

    /** Whether the ring has been empty, so that it may have dropped confirmed messages as unroutable. */
    boolean hasEmptiedRing() {
        return hasEmptiedRing;
    }

    /** Makes some changes, if the node knows of a retirement. */
    void step(ClusteredNode node) throws IOException {
        if (retirements(node).isEmpty()) {
            // No queue could retire from a ring to which an exchange is bound.
            bindings(node).stream()
                    .filter(binding -> binding.kind() == DestinationKind.EXCHANGE)
                    .forEach(binding -> nodes.ask(node, RingCatalogCommands.unbind(node.broker(), binding)));
            return;
        }
        if (!plan.isOrdered()) {
            // The broker may refuse this. If it does not, the retirement must still end.
            counts.add("binds of an exchange during a retirement");
            nodes.ask(node, RingCatalogCommands.bind(node.broker(), RING, DestinationKind.EXCHANGE, SIDE, "3"));
        }
        if (!dice.oneIn(3)) {
            change(node, dice.pick(retirements(node)).queue(), nextKind());
        }
    }

    private Kind nextKind() {
        if (round.isEmpty()) {
            round.addAll(List.of(Kind.BIND_RETIRING, Kind.BIND_OTHER, Kind.UNBIND));
            if (!plan.protectsOrder()) {
                round.addAll(List.of(Kind.DELETE, Kind.EMPTY_RING));
            }
        }
        return round.remove(dice.below(round.size()));
    }

    private void change(ClusteredNode node, String retiring, Kind kind) throws IOException {
        switch (kind) {
            case BIND_RETIRING -> bind(node, retiring, "binds of a retiring queue");
            case BIND_OTHER -> bind(node, dice.pick(RingOperator.QUEUES), "binds during a retirement");
            case UNBIND -> unbindOne(node);
            case DELETE -> {
                counts.add("deletions during a retirement");
                ring.replace(node, dice.pick(RingOperator.QUEUES));
            }
            case EMPTY_RING -> emptyRing(node, retiring);
        }
    }

    private void bind(ClusteredNode node, String queue, String event) {
        nodes.ask(node, RingCatalogCommands.bind(node.broker(), queue), () -> counts.add(event));
    }

    /** Unbinds a queue, unless it is the last one. Other changes in flight may still leave the ring empty. */
    private void unbindOne(ClusteredNode node) {
        List<Change.BindingAdded> bindings = bindings(node);
        if (bindings.stream().map(Change.BindingAdded::destination).distinct().count() > 1) {
            nodes.ask(
                    node,
                    RingCatalogCommands.unbind(node.broker(), dice.pick(bindings)),
                    () -> counts.add("unbinds during a retirement"));
        }
    }

    /** Binds the retiring queue again, which is deferred, and then removes all other bindings. */
    private void emptyRing(ClusteredNode node, String retiring) throws IOException {
        nodes.heal();
        nodes.insist(node, RingCatalogCommands.bind(node.broker(), retiring));
        if (retirements(node).stream().anyMatch(one -> !one.binds().isEmpty())) {
            counts.add("rings emptied with a deferred bind");
        }
        for (Change.BindingAdded binding : bindings(node)) {
            nodes.insist(node, RingCatalogCommands.unbind(node.broker(), binding));
        }
    }

    /**
     * Checks a node's catalog after a log entry: no bind may wait for a retirement whose messages have nowhere to go.
     */
    void observe(Catalog catalog) {
        VirtualHost vhost = catalog.vhost(VHOST);
        if (vhost != null && vhost.exchange(RING) != null) {
            RingState<RingMember> state = Rings.require(vhost, RING).state();
            if (state.bucketCount() == 0 && state.epoch() > 0) {
                hasEmptiedRing = true;
                vhost.retirements().of(RING).stream()
                        .filter(retirement -> !retirement.binds().isEmpty())
                        .forEach(retirement -> cluster.brokers
                                .invariants()
                                .violated("the bind of " + retirement.queue()
                                        + " is deferred, although the ring is empty"));
            }
        }
    }

    /**
     * Kills a queue's consumers while it has a backlog, gives its keys to other queues, and only then retires it. That
     * is what happens when an instance dies and its replacement binds new queues.
     */
    void replaceInstance(ClusteredNode node) {
        List<String> staying = ring.stayingQueues();
        if (staying.size() > 1) {
            String dead = dice.pick(staying);
            counts.add("retirements after a ring change without consumers");
            nodes.ask(node, RingCatalogCommands.moveTo(staying, dead));
            clients.run(10);
            clients.kill(dead);
            clients.burst(node, RING, 40, 0);
            clients.run(5);
            boolean staysBound = dice.oneIn(2);
            nodes.ask(
                    node, RingCatalogCommands.setWeights(staying, queue -> staysBound || !queue.equals(dead) ? 1 : 0));
            clients.run(10);
            ring.retire(node, dead);
            clients.run(20);
            clients.recover();
        }
    }
}
