package io.jumpmq.cluster;

import static io.jumpmq.cluster.WorkNodes.broker;
import static io.jumpmq.cluster.WorkNodes.record;
import static io.jumpmq.cluster.WorkNodes.retirements;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The faults of nodes in a {@link KeyedWorkStory}. Most strike at random. A transfer lasts only moments, so other
 * faults first start one, and then strike the node that runs it.
 */
final class WorkFaults {
    static final String CUT_OFF_LEADERS = "leaders replaced behind a cut link, with jobs on another node";

    /** The longest time for which a fault waits for the moment to strike. */
    private static final long AIM_MILLIS = 4_000;

    /**
     * A stall ends after this time at the latest. The others cannot do work that needs a classic queue on that node.
     */
    private static final long MAX_STALL_MILLIS = 15_000;

    private static final int LARGE_BYTES = 10_000;

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final QueueOperator queues;
    private final RingOperator ring;
    private final ShovelOperator shovels;

    WorkFaults(
            WorkContext context, WorkClients clients, QueueOperator queues, RingOperator ring, ShovelOperator shovels) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        this.queues = queues;
        this.ring = ring;
        this.shovels = shovels;
    }

    void strike(ClusteredNode node, ClusteredNode other) {
        jobs.leaderMayBeLost();
        switch (dice.below(7)) {
            case 0, 1 -> crash(node);
            case 2 -> partition(node, other);
            case 3 -> cluster.faults.breakLanes(node, other);
            case 4 -> cluster.faults.stall(node, dice.below(8_000));
            case 5 -> stallLoop(node, dice.pick(node.broker().loops()), dice.below(300));
            default -> stallDisk(node, dice.below(300));
        }
    }

    void cutOffOrCrash(ClusteredNode node) {
        if (dice.oneIn(2)) {
            crash(node);
        } else {
            jobs.leaderMayBeLost();
            partition(node, dice.pick(cluster.nodes()));
        }
    }

    /** Isolates a node, or cuts only its link to another. */
    private void partition(ClusteredNode node, ClusteredNode other) {
        if (node == other) {
            cluster.faults.isolate(node);
        } else {
            cutLink(node, other);
        }
    }

    /** Cuts a link in either direction, or in both. */
    private void cutLink(ClusteredNode one, ClusteredNode other) {
        int ways = dice.below(3);
        counts.add(ways == 0 ? "links cut in both directions" : "links cut in one direction");
        if (ways != 1) {
            cluster.faults.cut(one, other);
        }
        if (ways != 2) {
            cluster.faults.cut(other, one);
        }
    }

    /** With half of these stalls, the node's clock is set too. With a third, another program fills the disk. */
    private void stallDisk(ClusteredNode node, int millis) {
        node.broker().stallDisk(millis);
        if (millis % 2 == 0) {
            nodes.missetClock(node, 1_000 + 10L * millis);
        }
        if (millis % 3 == 0) {
            cluster.faults.fillDisk(node);
        }
    }

    /** Half of these stalls last until the node is out of service. */
    private void stallLoop(ClusteredNode node, Loop loop, int millis) {
        if (millis % 2 == 0) {
            cluster.faults.hang(node, loop, 20L * millis);
        } else {
            cluster.faults.stall(node, loop, millis);
        }
    }

    void crash(ClusteredNode node) {
        jobs.leaderMayBeLost();
        counts.add("crashes during a retirement", nodes.hasRetirements() ? 1 : 0);
        counts.add(
                "crashes of busy shovels",
                shovels.routes().stream()
                        .filter(route -> shovels.isBusy(node, route))
                        .count());
        clients.hangUp(node);
        nodes.crash(node);
    }

    /**
     * Stalls the leader of a queue that is in the middle of moving its backlog, if possible until another replica has
     * finished.
     */
    void stallRetiringLeader() throws IOException {
        ClusteredNode asked = recover();
        List<String> staying = ring.stayingQueues();
        List<String> replicated =
                staying.stream().filter(name -> ring.queue(name).isQuorum()).toList();
        if (staying.size() < 2 || replicated.isEmpty()) {
            return;
        }
        String queue = dice.pick(replicated);
        nodes.insist(asked, RingCatalogCommands.setWeights(staying, name -> name.equals(queue) ? 3 : 1));
        queues.await("the ring's waits end", () -> !nodes.hasRingWaits());
        clients.kill(queue);
        clients.burst(asked, RingClient.RING, 60, LARGE_BYTES);
        clients.run(10);
        ClusteredNode leader = cluster.node(record(asked, queue).leaderNode().node());
        long moved = RingOperator.retiredMessages(leader);
        ring.retire(asked, queue);
        if (until(() -> RingOperator.retiredMessages(leader) > moved)) {
            overshoot();
            ClusteredNode other = another(leader);
            stall(
                    leader,
                    () -> retirements(other).stream()
                            .noneMatch(one -> one.queue().equals(queue)));
            if (!record(other, queue).leaderNode().node().equals(leader.id())) {
                counts.add("retiring leaders that woke up replaced");
            }
            wake(leader);
        }
        clients.recover();
    }

    /**
     * Cuts the link between a queue's leader and the catalog's leader, while a worker on the third node holds jobs and one
     * on the leader's node waits for them. The cluster replaces that leader, which keeps running without knowing it.
     */
    void cutOffLeader() throws IOException {
        ClusteredNode asked = recover();
        ClusteredNode catalogLeader = cluster.brokers.leader();
        List<String> candidates = ring.stayingQueues().stream()
                .filter(name -> ring.queue(name).isQuorum() && record(asked, name) != null)
                .filter(name -> catalogLeader != null && leaderOf(asked, name) != catalogLeader)
                .toList();
        if (candidates.isEmpty()) {
            return;
        }
        String queue = dice.pick(candidates);
        ClusteredNode leader = leaderOf(asked, queue);
        ClusteredNode third = nodes.running()
                .filter(node -> node != leader && node != catalogLeader)
                .findFirst()
                .orElseThrow();
        clients.kill(queue);
        clients.slowDown(queue);
        WorkClient worker = clients.addConsumer(third, queue);
        clients.burst(asked, RingClient.RING, 20, 0);
        clients.run(20);
        clients.addConsumer(leader, queue);
        clients.run(10);
        boolean hasJobs = !worker.held().isEmpty();
        jobs.leaderMayBeLost();
        cutLink(leader, catalogLeader);
        for (long end = cluster.nowMillis() + dice.between(2_500, 16_000); cluster.nowMillis() < end; ) {
            clients.run(1);
            clients.idle(9);
        }
        counts.add(CUT_OFF_LEADERS, hasJobs && leaderOf(third, queue) != leader ? 1 : 0);
        clients.recover();
        clients.run(30);
        nodes.heal();
    }

    /** The node that leads a queue, as another node knows it; null if the queue is gone. */
    private ClusteredNode leaderOf(ClusteredNode asked, String queue) {
        QueueRecord known = record(asked, queue);
        return known == null ? null : cluster.node(known.leaderNode().node());
    }

    /** Crashes the node of a shovel that has messages in flight. */
    void crashShovel(ShovelRoute route) throws IOException {
        load(route).ifPresent(this::crash);
    }

    /**
     * Stalls the node of a shovel that has messages in flight, if possible until another node has continued its work.
     */
    void stallShovel(ShovelRoute route) throws IOException {
        ClusteredNode worker = load(route).orElse(null);
        if (worker == null) {
            return;
        }
        stall(worker, () -> shovels.isTakenOver(route, worker));
        if (shovels.isTakenOver(route, worker)) {
            counts.add("shovels from " + route.source() + " that woke up replaced");
            counts.add("shovels that woke up replaced");
            clients.run(20);
        }
        wake(worker);
    }

    /** Gives a shovel work, and returns its node as soon as that has messages in flight. */
    private Optional<ClusteredNode> load(ShovelRoute route) throws IOException {
        ClusteredNode asked = recover();
        clients.burst(asked, route.inlet(), 60, dice.oneIn(2) ? LARGE_BYTES : 0);
        if (route.source() == ShovelRoute.Source.BACKLOG) {
            shovels.awaitFinite();
            clients.run(10);
            shovels.declareFinite(asked);
        }
        Optional<ClusteredNode> busy = until(() -> busyNode(route).isPresent()) ? busyNode(route) : Optional.empty();
        overshoot();
        return busy;
    }

    private Optional<ClusteredNode> busyNode(ShovelRoute route) {
        return nodes.running().filter(node -> shovels.isBusy(node, route)).findFirst();
    }

    /** Ends all faults of nodes and consumers, waits until the cluster knows that, and returns some node. */
    ClusteredNode recover() throws IOException {
        nodes.heal();
        clients.recover();
        clients.await(
                "all nodes are available",
                () -> nodes.allServe()
                        && nodes.running()
                                .allMatch(node -> cluster.nodes().stream()
                                        .map(ClusteredNode::id)
                                        .allMatch(
                                                broker(node).catalog().cluster().availability()::isEligible)));
        return dice.pick(cluster.nodes());
    }

    private ClusteredNode another(ClusteredNode node) {
        return nodes.running().filter(other -> other != node).findFirst().orElseThrow();
    }

    /** Runs single steps until a condition holds. Returns false if it does not come to hold. */
    private boolean until(BooleanSupplier condition) {
        for (long end = cluster.nowMillis() + AIM_MILLIS; !condition.getAsBoolean(); step()) {
            if (cluster.nowMillis() > end) {
                return false;
            }
        }
        return true;
    }

    /** Runs some more steps, so that faults strike at different points of a transfer. */
    private void overshoot() {
        for (int steps = dice.below(dice.pick(List.of(3, 30, 300))); steps > 0; steps--) {
            step();
        }
    }

    /** Runs one task of any node or, if none is waiting, advances the clock slightly. */
    private void step() {
        if (!cluster.nodes().get(0).broker().step()) {
            cluster.brokers.runPartly(0);
            clients.listen();
        }
    }

    /**
     * Stops a node as SIGSTOP does: its loops do not run, and its links buffer. It returns once the others have done
     * the node's work, or after a limit. Clients keep working meanwhile, at a lower rate.
     */
    private void stall(ClusteredNode node, BooleanSupplier isDone) {
        jobs.leaderMayBeLost();
        cluster.faults.pause(node);
        long end = cluster.nowMillis() + (plan.wakesEarly() ? dice.between(2_000, 10_000) : MAX_STALL_MILLIS);
        while (cluster.nowMillis() < end && !isDone.getAsBoolean()) {
            clients.run(1);
            clients.idle(9);
        }
    }

    private void wake(ClusteredNode node) {
        cluster.faults.resume(node);
        clients.run(30);
    }
}
