package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.cluster.WorkNodes.broker;
import static io.jumpmq.cluster.WorkNodes.record;
import static io.jumpmq.cluster.WorkNodes.retirements;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Declares the ring of a {@link KeyedWorkStory} and its queues, and changes, retires and deletes them. */
final class RingOperator {
    static final List<String> QUEUES = List.of("a", "b", "c", "d");
    static final String BARE_RINGS = "rings without arguments";

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final Map<String, WorkQueue> queues = new LinkedHashMap<>();
    private final Map<String, Long> retiredAtMillis = new HashMap<>();

    /** Whether nothing has happened that gives up order without a record in the catalog. */
    private boolean keepsOrder;

    RingOperator(WorkContext context, WorkClients clients) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        this.keepsOrder = plan.isOrdered() && plan.timeoutMillis() == 0;
    }

    /** @param isBare whether an ordered ring without a timeout gets no argument at all, instead of a timeout of 0 */
    void declare(ClusteredNode node, boolean isBare) {
        if (!plan.isOrdered()) {
            cluster.command(node, RingCatalogCommands.declareRing(node.broker(), Map.of("x-ordered", false)));
        } else if (isBare && plan.timeoutMillis() == 0) {
            counts.add(BARE_RINGS);
            cluster.command(node, RingCatalogCommands.declareRing(node.broker(), Map.of()));
        } else {
            cluster.command(node, RingCatalogCommands.declareRing(node.broker(), plan.timeoutMillis()));
        }
        Map<String, Object> quorum = Map.of("x-queue-type", "quorum", "x-delivery-limit", -1);
        cluster.command(node, RingCatalogCommands.declareQueue(node.broker(), WorkLedger.DEAD_LETTERS, quorum));
        QUEUES.forEach(this::declareQueue);
        cluster.command(node, RingCatalogCommands.setWeights(QUEUES, queue -> 1));
        if (plan.retiresAbandonedQueues()) {
            cluster.command(node, retireAfter(500));
            clients.abandon(dice.pick(QUEUES));
        }
    }

    private void declareQueue(String name) {
        boolean isQuorum = !plan.hasClassicQueues() || dice.oneIn(2);
        boolean isStandard = plan.hasIncidents() && name.equals(WorkQueue.STANDARD);
        WorkQueue queue =
                isStandard ? WorkQueue.standard() : WorkQueue.draw(name, isQuorum, plan.protectsOrder(), dice.random());
        if (plan.hasTenants() && queue.isElastic() && (isStandard || !dice.oneIn(4))) {
            queue = queue.withTenants(dice);
        }
        if (plan.hasTenants() && !isStandard) {
            queue = queue.withLimits(dice);
        }
        if (plan.statesWait()) {
            queue = queue.withExpectedWait(dice);
        }
        queues.put(name, queue);
        jobs.declared(queue);
        keepsOrder &= !queue.dropsHead();
        ClusteredNode home = dice.pick(cluster.nodes());
        cluster.command(home, RingCatalogCommands.declareQueue(home.broker(), name, queue.arguments()));
        clients.consumeFrom(queue);
    }

    WorkQueue queue(String name) {
        return queues.get(name);
    }

    /** The ring's bindings, as a node knows them. */
    static List<Change.BindingAdded> bindings(ClusteredNode node) {
        return broker(node).catalog().bindings(node.broker().vhost()).stream()
                .filter(binding -> binding.source().equals(RING))
                .toList();
    }

    /** Whether a queue is retiring, or the command to retire it may still be in flight. */
    boolean isRetiring(String queue) {
        return cluster.nowMillis() < retiredAtMillis.getOrDefault(queue, 0L) + 500
                || nodes.running()
                        .flatMap(node -> retirements(node).stream())
                        .anyMatch(retirement -> retirement.queue().equals(queue));
    }

    List<String> stayingQueues() {
        return QUEUES.stream().filter(queue -> !isRetiring(queue)).toList();
    }

    /** Draws new weights, of which that of {@code kept} is positive. */
    void changeWeights(ClusteredNode node, String kept) {
        counts.add("ring changes");
        List<String> changed = QUEUES.stream()
                // Giving a retiring queue a weight ends its retirement.
                .filter(queue -> !isRetiring(queue) || (!plan.protectsOrder() && dice.oneIn(30)))
                .toList();
        if (changed.contains(kept)) {
            counts.add("ring changes during a retirement", changed.size() < QUEUES.size() ? 1 : 0);
            nodes.ask(
                    node,
                    dice.oneIn(3)
                            ? RingCatalogCommands.moveTo(changed, kept)
                            : RingCatalogCommands.setWeights(
                                    changed, queue -> dice.between(queue.equals(kept) ? 1 : 0, 3)));
        }
    }

    void retire(ClusteredNode node, String queue) {
        cluster.trace("retire " + queue);
        retiredAtMillis.put(queue, cluster.nowMillis());
        nodes.ask(node, RingCatalogCommands.retire(queue));
    }

    /**
     * Binds the queue after {@code name}, so that the ring keeps a queue, and then {@linkplain #replace replaces} it.
     */
    void replaceSafely(ClusteredNode node, String name) throws IOException {
        nodes.heal();
        String next = QUEUES.get((QUEUES.indexOf(name) + 1) % QUEUES.size());
        nodes.insist(node, RingCatalogCommands.setWeights(List.of(next), queue -> 1));
        replace(node, name);
    }

    /**
     * Deletes a queue with its backlog, and declares a new one with the same name. All faults end first, so that the
     * queue's leader is up to count the deleted messages as dropped.
     */
    void replace(ClusteredNode node, String name) throws IOException {
        nodes.heal();
        cluster.trace("delete " + name);
        for (int attempt = 0; record(node, name) != null; attempt++) {
            assertThat(attempt).as("attempts to delete %s", name).isLessThan(100);
            var answer = new OperatorChannel(broker(node)).delete(record(node, name), DeleteRequest.by("guest"));
            cluster.await("an answer to the deletion", answer::isDone);
            cluster.run(200);
        }
        cluster.await(
                "all nodes have deleted " + name,
                () -> cluster.nodes().stream().allMatch(each -> each.hasBegun() && record(each, name) == null));
        cluster.run(200);
        clients.listen();
        counts.add("deletions");
        declareQueue(name);
    }

    /** The classic queues of the ring that are on a node. */
    List<String> strandedOn(ClusteredNode lost, ClusteredNode survivor) {
        return QUEUES.stream()
                .filter(name -> !queues.get(name).isQuorum())
                .filter(name -> record(survivor, name).leaderNode().node().equals(lost.id()))
                .toList();
    }

    /** Removes the queues of a dead node from the ring one by one, as an operator would. */
    void unbindStranded(ClusteredNode survivor, List<String> stranded) {
        List<String> left = new ArrayList<>(QUEUES);
        left.removeAll(stranded);
        nodes.insist(survivor, RingCatalogCommands.setWeights(left, queue -> 1));
        stranded.forEach(name -> nodes.insist(survivor, RingCatalogCommands.unbind(survivor.broker(), name)));
        stranded.forEach(name -> nodes.insist(survivor, RingCatalogCommands.setWeights(List.of(name), queue -> 0)));
        for (Retirement retirement : retirements(survivor)) {
            nodes.ask(survivor, new Command.CancelRetirement(VHOST, RING, retirement.queue()));
        }
        if (plan.timeoutMillis() == 0) {
            keepsOrder = false;
            nodes.insist(survivor, new Command.ReleaseRing(VHOST, RING));
        }
        counts.add("rings that lose queues with their node");
    }

    void endAutomaticRetirements(ClusteredNode node) {
        nodes.insist(node, retireAfter(0));
        counts.add(
                "automatic retirements",
                Rings.require(node.broker().vhost(), RING).history().stream()
                        .filter(entry -> entry.user().equals("x-retire-after"))
                        .count());
    }

    private static Command retireAfter(int millis) {
        Map<String, Object> definition = Map.of("retire-after", millis);
        return new Command.SetPolicy(VHOST, Policy.of("retire", RING, Policy.Target.EXCHANGES, 0, definition, false));
    }

    /** How many messages retirements have moved on the running nodes. */
    long retiredMessages() {
        return nodes.running().mapToLong(RingOperator::retiredMessages).sum();
    }

    static long retiredMessages(ClusteredNode node) {
        return Rings.require(node.broker().vhost(), RING).retiredMessages().sum();
    }

    /** Whether the ring must have kept each key in order throughout the run. */
    boolean promisesOrder() {
        return keepsOrder && lostOrders().isEmpty();
    }

    /** Why the ring has given up order, according to the catalog. */
    List<LostOrder.Cause> lostOrders() {
        return nodes.running()
                .flatMap(node -> node.broker().vhost().ringWaits().lostOrders(RING).stream())
                .map(LostOrder::cause)
                .distinct()
                .toList();
    }

    String describe() {
        return queues.values() + "\nretirements: "
                + nodes.running().map(WorkNodes::retirements).distinct().toList() + "\nfirst waits: "
                + nodes.running()
                        .flatMap(node ->
                                node.broker().vhost().ringWaits().all().stream().limit(1))
                        .toList();
    }
}
