package io.jumpmq.cluster;

import static io.jumpmq.cluster.WorkNodes.record;

import io.jumpmq.broker.ShovelWorkers.State;
import io.jumpmq.broker.ShovelWorkers.Status;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.cluster.ShovelRoute.Source;
import io.jumpmq.cluster.ShovelRoute.Target;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Declares, redefines and restarts the shovels of a {@link KeyedWorkStory}. There is one for each {@linkplain Target
 * kind of destination}, and the seed rotates the kinds of source among them.
 */
final class ShovelOperator {
    private static final String FANOUT = "outlets";

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final List<ShovelRoute> routes = new ArrayList<>();

    /** The only route whose shovel deletes itself. */
    private final ShovelRoute finite;

    /** The jobs that were confirmed but had not arrived when the finite shovel was last declared. */
    private List<Job> backlog = List.of();

    /** The answer to the last declaration of the finite shovel. */
    private CompletableFuture<?> declaration = CompletableFuture.completedFuture(null);

    ShovelOperator(WorkContext context, WorkClients clients, long seed) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        // The ring's queues may drop messages, so a finite shovel that ended early would go unnoticed there.
        boolean isFanoutFinite = seed / 2 % 2 == 0;
        Source one = seed % 2 == 0 ? Source.QUEUE : Source.EXCHANGE;
        Source other = seed % 2 == 0 ? Source.EXCHANGE : Source.QUEUE;
        finite = ShovelRoute.draw(Source.BACKLOG, isFanoutFinite ? Target.FANOUT : Target.ELASTIC_QUEUE, plan, dice);
        routes.add(finite);
        routes.add(ShovelRoute.draw(one, isFanoutFinite ? Target.ELASTIC_QUEUE : Target.FANOUT, plan, dice));
        routes.add(ShovelRoute.draw(other, Target.RING, plan, dice));
    }

    List<ShovelRoute> routes() {
        return routes;
    }

    void declare(ClusteredNode node) {
        for (ShovelRoute route : routes) {
            counts.add("shovels from " + route.source());
            cluster.command(node, RingCatalogCommands.declareExchange(node.broker(), route.inlet(), "topic"));
            if (route.source() != Source.EXCHANGE) {
                declareSource(node, route);
            }
            route.outlets().forEach(queue -> declareQueue(queue.name(), queue.arguments()));
            if (route.target() == Target.FANOUT) {
                cluster.command(node, RingCatalogCommands.declareExchange(node.broker(), FANOUT, "fanout"));
                for (String queue : route.outletNames()) {
                    cluster.command(
                            node, RingCatalogCommands.bind(node.broker(), FANOUT, DestinationKind.QUEUE, queue, ""));
                }
            }
            if (!route.equals(finite)) {
                cluster.command(node, route.drawDefinition(dice));
            }
            jobs.shovels(route.inlet(), route.outletNames());
            clients.use(route);
        }
    }

    /**
     * Declares the exchange to which the shovel into the fanout publishes, which was missing until now. It passes its
     * messages on to a second exchange, so that one binding connects all queues at once.
     */
    void declareLateDestination(ClusteredNode node) {
        cluster.command(node, RingCatalogCommands.declareExchange(node.broker(), ShovelRoute.LATE_EXCHANGE, "fanout"));
        cluster.command(
                node,
                RingCatalogCommands.bind(
                        node.broker(), ShovelRoute.LATE_EXCHANGE, DestinationKind.EXCHANGE, FANOUT, ""));
    }

    private void declareSource(ClusteredNode node, ShovelRoute route) {
        boolean isQuorum = !plan.hasClassicQueues() || dice.oneIn(2);
        declareQueue(
                route.sourceQueue(),
                isQuorum ? Map.of("x-queue-type", "quorum", "x-delivery-limit", dice.pick(List.of(-1, 1))) : Map.of());
        cluster.command(
                node,
                RingCatalogCommands.bind(
                        node.broker(), route.inlet(), DestinationKind.QUEUE, route.sourceQueue(), "#"));
    }

    private void declareQueue(String name, Map<String, Object> arguments) {
        ClusteredNode home = dice.pick(cluster.nodes());
        cluster.command(home, RingCatalogCommands.declareQueue(home.broker(), name, arguments));
    }

    /** The names of the declared queues at both ends of the shovels. */
    List<String> queues() {
        return routes.stream()
                .flatMap(route -> Stream.concat(
                        route.source() == Source.EXCHANGE ? Stream.empty() : Stream.of(route.sourceQueue()),
                        route.outletNames().stream()))
                .toList();
    }

    boolean hasClassicQueueOn(ClusteredNode lost, ClusteredNode survivor) {
        return queues().stream()
                .map(name -> record(survivor, name))
                .anyMatch(queue ->
                        queue.targetReplicas() == 1 && queue.leaderNode().node().equals(lost.id()));
    }

    /** Does one thing to one shovel. */
    void operate(ClusteredNode node) {
        ShovelRoute route = dice.pick(routes);
        switch (dice.below(3)) {
            case 0 -> restart(route);
            case 1 -> {
                if (!route.equals(finite)) {
                    nodes.ask(node, route.drawDefinition(dice), () -> counts.add("redefined shovels"));
                }
            }
            default -> {
                if (!route.outlets().isEmpty()) {
                    clients.slowDown(dice.pick(route.outletNames()));
                }
                clients.burst(node, route.inlet(), 20, 0);
            }
        }
    }

    private void restart(ShovelRoute route) {
        for (ClusteredNode node : nodesOf(route)) {
            cluster.trace("restart shovel " + route.name());
            counts.add("restarts of shovels");
            nodes.shovels(node).restart(node.broker().vhost().shovel(route.name()));
        }
    }

    /** Counts the shovels that wait for their destination. */
    void observe() {
        for (ShovelRoute route : routes) {
            if (states(route).contains(State.FLOW)) {
                counts.add("shovels held back by " + route.target());
            }
        }
    }

    /**
     * Declares the finite shovel, unless the last one has not ended or has left some of its backlog behind. Another
     * shovel would hide that fault.
     */
    void declareFinite(ClusteredNode node) {
        if (isFiniteDone()) {
            counts.add("messages moved by finite shovels", declaration.isCompletedExceptionally() ? 0 : backlog.size());
            backlog = jobs.missingIn(finite.outletNames());
            declaration = cluster.ask(node, finite.drawDefinition(dice));
        }
    }

    void awaitFinite() {
        clients.await("the finite shovel has moved its backlog and ended", this::isFiniteDone);
    }

    private boolean isFiniteDone() {
        return declaration.isDone()
                && nodes.running().allMatch(node -> node.broker().vhost().shovel(finite.name()) == null)
                && (declaration.isCompletedExceptionally()
                        || jobs.missingIn(finite.outletNames()).stream().noneMatch(backlog::contains));
    }

    private Status status(ClusteredNode node, ShovelRoute route) {
        Shovel shovel = node.broker().vhost().shovel(route.name());
        return shovel == null ? null : nodes.shovels(node).status(shovel);
    }

    /** The nodes that have a worker for a shovel. */
    private List<ClusteredNode> nodesOf(ShovelRoute route) {
        return nodes.running().filter(node -> status(node, route) != null).toList();
    }

    /** Whether a node's worker holds messages that it has not acknowledged yet. */
    boolean isBusy(ClusteredNode node, ShovelRoute route) {
        Status status = status(node, route);
        return status != null && status.pending() > 0;
    }

    /** Whether another node has moved messages in place of a stalled one, or has already finished the shovel. */
    boolean isTakenOver(ShovelRoute route, ClusteredNode stalled) {
        return nodes.running()
                .filter(node -> node != stalled)
                .anyMatch(node -> node.broker().vhost().shovel(route.name()) == null
                        || (status(node, route) != null && status(node, route).forwarded() > 0));
    }

    private List<State> states(ShovelRoute route) {
        return nodesOf(route).stream().map(node -> status(node, route).state()).toList();
    }

    /**
     * Waits until the finite shovel has ended, each other shovel runs on exactly one node, and every confirmed message
     * has arrived in the queues behind them.
     */
    void awaitAll() {
        awaitFinite();
        do {
            declareFinite(dice.pick(nodes.serving().toList()));
            awaitFinite();
        } while (declaration.isCompletedExceptionally());
        for (ShovelRoute route : routes) {
            clients.await(
                    "shovel " + route.name() + " has moved every confirmed message",
                    () -> jobs.missingIn(route.outletNames()).isEmpty()
                            && states(route).equals(route.equals(finite) ? List.of() : List.of(State.RUNNING)));
        }
    }

    String describe() {
        StringBuilder text = new StringBuilder();
        for (ShovelRoute route : routes) {
            List<Job> missing = jobs.missingIn(route.outletNames());
            text.append("\n" + route + ": " + missing.size() + " missing: "
                    + missing.stream().limit(5).toList());
            nodesOf(route).forEach(node -> text.append("\n  " + node.name() + " " + status(node, route)));
        }
        return text.toString();
    }
}
