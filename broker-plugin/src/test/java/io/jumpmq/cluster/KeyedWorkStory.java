package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingOperator.QUEUES;
import static io.jumpmq.cluster.WorkClients.KEYS;
import static io.jumpmq.cluster.WorkNodes.broker;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.management.api.status.ListedProblem;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Story;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A seeded simulation of all per-key features together, on three whole brokers. A ring feeds queues with random
 * settings for retries, deduplication, TTLs and limits, and shovels feed the ring, an elastic queue and a fanout.
 *
 * <ul>
 * <li>{@link WorkClients}: consumers fail, die and are redeployed.
 * <li>{@link QueueOperator}: operators pause keys and queues, inspect and move messages, and move leaders.
 * <li>{@link QueueChanger}: they change the keys and tenants of queues, and make plain ones elastic.
 * <li>{@link RingOperator}, {@link RetirementChanges}: they change the ring, and retire and delete its queues.
 * <li>{@link ShovelOperator}: they redefine and restart shovels.
 * <li>{@link WorkFaults}: with most seeds, nodes crash, stall and are partitioned, and single links are cut.
 * <li>{@link WorkIncidents}: with most seeds, a queue meets an outage, a hang, a crash loop and a pause.
 * <li>{@link TenantIncidents}: in runs with tenants, one of them floods, fails, crashes consumers, and is limited,
 *     paused, purged and redriven.
 * <li>{@link RequestIncidents}: a worker asks for more time, postpones a message or backs off.
 * <li>{@link BacklogIncidents}: messages wait for the ring or for a hot key, or have no key.
 * <li>{@link HandlerIncidents}: workers delay keys, and handlers run until messages are late.
 * <li>{@link SharedRing}: with many seeds, workers share the queues of a second ring, by {@code spread-consumers}.
 * </ul>
 *
 * <p>Some runs end with a node permanently down, and meet another incident then. In the end the running nodes must
 * serve every key, and no ring wait, retirement, finite shovel or row in the list of problems may remain. Every confirmed
 * message must have been processed; on the ring, it may instead have been dead-lettered or counted as dropped.
 * The {@link WorkLedger} checks order, duplicates, pauses and limits, and the {@link WaitInvariants} check after each tick
 * that healthy keys leave and that late messages are reported. The {@link OverlapInvariant} checks that a key has one worker,
 * and {@link ReplacedLeaderInvariant} that a replaced leader stops in time.
 * The {@link WorkPlan} may make the queues' internal limits small.
 */
final class KeyedWorkStory extends Story {
    private static final int STEPS = 50;

    /** Long enough for a failover, and for the new leaders to deliver. */
    private static final int FAILOVER_MILLIS = 10_000;

    /** The drop reasons that a queue's settings or its deletion explain. */
    private static final List<DropReason> RULES = List.of(
            DropReason.EXPIRED,
            DropReason.MAXLEN,
            DropReason.REJECTED,
            DropReason.DELIVERY_LIMIT,
            DropReason.QUEUE_DELETED);

    /** These stay listed for ten minutes after their cause has ended. */
    private static final List<String> PROBLEMS_OF_THE_PAST = List.of("dropping", "dead_lettering");

    private final long seed;
    private final Dice dice = new Dice(random);
    private final WorkPlan plan;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final ReplacedLeaderInvariant replaced;
    private final WorkClients clients;
    private final QueueOperator queues;
    private final RingOperator ring;
    private final RetirementChanges retirementChanges;
    private final ShovelOperator shovels;
    private final WorkFaults faults;
    private final WorkIncidents incidents;
    private final TenantIncidents tenantIncidents;
    private final StandardQueue standard;
    private final RequestIncidents requests;
    private final BacklogIncidents backlogs;
    private final HandlerIncidents handlers;
    private final WaitInvariants waits;
    private final KeyedWorkHost host;
    private @Nullable SharedRing shared;

    KeyedWorkStory(long seed) {
        super(seed);
        this.seed = seed;
        plan = WorkPlans.of(seed);
        cluster = new ReplicatedCluster(random.split(), ledger, counts, this::trace);
        jobs = new WorkLedger(counts, cluster::nowMillis, cluster::trace);
        nodes = new WorkNodes(cluster, jobs);
        replaced = new ReplacedLeaderInvariant(cluster, counts);
        WorkContext context = new WorkContext(plan, dice, counts, cluster, nodes, jobs, replaced);
        clients = new WorkClients(context);
        queues = new QueueOperator(context, clients);
        ring = new RingOperator(context, clients);
        retirementChanges = new RetirementChanges(context, clients, ring);
        shovels = new ShovelOperator(context, clients, seed);
        faults = new WorkFaults(context, clients, queues, ring, shovels);
        standard = new StandardQueue(context, clients, queues, ring, faults);
        incidents = new WorkIncidents(context, clients, queues, standard);
        tenantIncidents = new TenantIncidents(context, clients, queues, standard);
        requests = new RequestIncidents(context, clients, standard);
        backlogs = new BacklogIncidents(context, clients, standard);
        handlers = new HandlerIncidents(context, clients, standard);
        waits = new WaitInvariants(context, clients);
        host = new KeyedWorkHost(context, clients);
    }

    @Override
    protected void run() throws IOException {
        declare();
        int retirementStep = dice.below(STEPS);
        int shovelStep = dice.below(STEPS);
        int cutStep = dice.below(STEPS);
        int handlerStep = dice.below(STEPS * 3 / 2); // Beyond the last step, it may meet a dead node.
        Map<WorkIncidents.Kind, Integer> incidentSteps = new EnumMap<>(WorkIncidents.Kind.class);
        for (WorkIncidents.Kind kind : plan.incidents()) {
            incidentSteps.put(kind, dice.below(STEPS));
        }
        Map<TenantIncidents.Kind, Integer> tenantSteps = new EnumMap<>(TenantIncidents.Kind.class);
        if (plan.hasTenants()) {
            List.of(TenantIncidents.Kind.values()).forEach(kind -> tenantSteps.put(kind, dice.below(STEPS)));
        }
        for (int i = 0; i < STEPS; i++) {
            for (TenantIncidents.Kind kind : tenantSteps.keySet()) {
                if (i == tenantSteps.get(kind)) {
                    tenantIncidents.strike(kind);
                }
            }
            for (WorkIncidents.Kind kind : incidentSteps.keySet()) {
                if (i == incidentSteps.get(kind)) {
                    incidents.strike(kind);
                }
            }
            if (plan.hasIncidents() && i == handlerStep) {
                handlers.strike();
            }
            if (plan.hasFailures() && i == retirementStep) {
                faults.stallRetiringLeader();
            }
            if (plan.hasFailures() && i == shovelStep) {
                faults.stallShovel(shovels.routes().get((int) (seed / 2 % 3)));
            }
            if (plan.hasFailures() && i == cutStep) {
                faults.cutOffLeader();
            }
            if (i % 8 == seed % 8) {
                nodes.serving()
                        .filter(node -> !node.isPaused())
                        .findFirst()
                        .ifPresent(node -> queues.changer.change(node, backloggedQueue(), "changes of queues"));
            }
            step(dice.pick(cluster.nodes()), dice.pick(cluster.nodes()));
            clients.run(dice.below(dice.oneIn(10) ? 200 : 12));
            shovels.observe();
            cluster.brokers.runPartly(dice.below(40));
        }
        if (plan.hasIncidents()) {
            requests.strike(plan.verb());
        }
        if (shared != null && plan.hasFailures()) {
            failOverSettledRing(shared);
        }
        settle();
        if (plan.hasIncidents() && handlerStep >= STEPS) {
            counts.add("long waits beside a dead node", nodes.allServe() ? 0 : 1);
            handlers.strike();
        }
        if (plan.hasIncidents()) {
            strikeWithBacklog();
        }
        check();
    }

    /** Few random faults meet a shared ring that has settled, and spare its workers. */
    private void failOverSettledRing(SharedRing settling) throws IOException {
        faults.recover();
        clients.await("the shared ring settles", settling::comesToRest);
        faults.cutOffOrCrash(host.memberOf(settling.nodeWithFewestWorkers()));
        clients.idle(FAILOVER_MILLIS / ReplicatedCluster.TICK_MILLIS);
        settling.resumeChanges();
    }

    private void strikeWithBacklog() throws IOException {
        BacklogIncidents.Kind kind = plan.backlog();
        boolean lacksNode = !nodes.allServe();
        backlogs.strike(kind);
        counts.add(kind + " beside a dead node", lacksNode ? 1 : 0);
    }

    private static WorkIncidents.Kind incidentOf(long number) {
        List<WorkIncidents.Kind> kinds = List.of(WorkIncidents.Kind.values());
        return kinds.get((int) (number % kinds.size()));
    }

    private static DeliveryRequest.Verb verbOf(long number) {
        List<DeliveryRequest.Verb> verbs = List.of(DeliveryRequest.Verb.values());
        return verbs.get((int) (number % verbs.size()));
    }

    private void declare() throws IOException {
        cluster.start(3, this::setUp);
        cluster.afterEachTick(() -> {
            nodes.review();
            clients.leaveUnfitNodes();
            clients.listen();
            waits.check();
            if (shared != null) {
                shared.step();
            }
        });
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(dice.pick(List.of(0, 5, 30)), 0, 0));
        nodes.startShovels();
        ClusteredNode first = cluster.nodes().get(0);
        ring.declare(first, seed % 3 != 0);
        retirementChanges.declare(first);
        cluster.run(500);
        shovels.declare(first);
        clients.run(20);
        shovels.declareLateDestination(first);
        if (plan.spread() != null) {
            shared = new SharedRing(
                    host,
                    dice,
                    counts,
                    plan.spread(),
                    KeyedWorkHost.hasClassicQueues(plan),
                    plan.capacities().spread());
        }
    }

    private void setUp(ClusteredNode node) {
        node.observe(catalog -> {
            retirementChanges.observe(catalog);
            replaced.catalogChanged();
        });
        node.capacities(plan.capacities());
        node.drawTurns();
        if (plan.lacksKeyMemory()) {
            node.exhaustKeyMemory();
        }
    }

    private void step(ClusteredNode node, ClusteredNode other) throws IOException {
        if (!node.hasBegun() || node.isPaused() || dice.oneIn(8)) {
            nodes.heal();
        } else if (plan.hasFailures() && dice.oneIn(5)) {
            if (dice.oneIn(8)) {
                faults.crashShovel(dice.pick(shovels.routes()));
            } else {
                faults.strike(node, other);
            }
        } else {
            operate(node, other, dice.pick(QUEUES));
            if (plan.hasTenants() && dice.oneIn(2)) {
                queues.overrideAtRandom(node, dice.pick(QUEUES));
            }
            retirementChanges.step(node);
            if (dice.oneIn(3)) {
                shovels.operate(node);
            } else if (dice.oneIn(6)) {
                shovels.declareFinite(node);
            }
        }
    }

    private void operate(ClusteredNode node, ClusteredNode other, String queue) throws IOException {
        String backlogged = !QUEUES.contains(clients.slowQueue()) || dice.oneIn(4) ? queue : clients.slowQueue();
        String relocated = dice.oneIn(2) ? queue : dice.pick(shovels.queues());
        switch (dice.below(32)) {
            case 0, 1 -> queues.transferLead(node, relocated, other);
            case 2 -> queues.moveQueue(node, relocated, other);
            case 3 -> queues.returnLeads(node);
            case 4 -> node.broker().pageOut();
            case 5, 6, 7 -> clients.slowDown(queue);
            case 8, 9 -> queues.pause(queue, dice.pick(KEYS));
            case 10, 11 -> queues.resume(dice.pick(KEYS));
            case 12, 13 -> queues.look(node, ring.queue(backlogged));
            case 14, 15 -> {
                if (!plan.protectsOrder()) {
                    queues.moveToRing(node, backlogged);
                }
            }
            case 16 -> {
                if (!plan.protectsOrder()) {
                    ring.replaceSafely(node, queue);
                }
            }
            case 17 -> drain(node);
            case 18 -> {
                clients.abandon(plan.retiresAbandonedQueues() ? queue : "");
                clients.deploy(queue);
            }
            case 19, 20, 21 -> ring.retire(node, backlogged);
            case 22, 23 -> retirementChanges.replaceInstance(node);
            case 24 -> queues.pauseQueue(queue, dice.oneIn(2) ? Long.MAX_VALUE : dice.between(100, 5_000));
            case 25, 26 -> queues.resumeQueue(queue);
            default -> ring.changeWeights(node, queue);
        }
    }

    private String backloggedQueue() {
        return QUEUES.contains(clients.slowQueue()) && dice.oneIn(2) ? clients.slowQueue() : dice.pick(QUEUES);
    }

    private void drain(ClusteredNode node) {
        if (nodes.drain(node)) {
            counts.add("drains");
            clients.hangUp(node);
        }
    }

    /** Ends the faults, perhaps kills a node for good, and waits until all work has ended. */
    private void settle() throws IOException {
        nodes.heal();
        clients.recover();
        queues.await("all nodes have started", nodes::allServe);
        ClusteredNode first = cluster.nodes().get(0);
        if (plan.retiresAbandonedQueues()) {
            ring.endAutomaticRetirements(first);
        }
        bindIfEmpty(first);
        if (plan.losesNode()) {
            loseNode(dice.pick(cluster.nodes()));
        }
        awaitEveryKey();
        queues.await("every retirement has ended", () -> !nodes.hasRetirements());
        shovels.awaitAll();
    }

    /** Gives an empty ring a queue again, but only after its retirements have ended without one. */
    private void bindIfEmpty(ClusteredNode node) {
        nodes.insist(
                node, RingCatalogCommands.setWeights(List.of(), queue -> 0)); // The node now knows all earlier changes.
        queues.await(
                "the retirements of an empty ring end",
                () -> !nodes.hasRetirements() || !RingOperator.bindings(node).isEmpty());
        if (RingOperator.bindings(node).isEmpty()) {
            nodes.insist(node, RingCatalogCommands.bind(node.broker(), dice.pick(QUEUES)));
        }
    }

    /**
     * Kills a node. The other nodes must serve every key without it. The node is started again only if it has classic
     * queues, so that their messages can be accounted for.
     */
    private void loseNode(ClusteredNode lost) throws IOException {
        counts.add("nodes dead for good");
        faults.crash(lost);
        ClusteredNode survivor = nodes.serving().findFirst().orElseThrow();
        queues.await(
                "the failover",
                () -> broker(survivor).catalog().cluster().availability().down().contains(lost.id()));
        List<String> stranded = ring.strandedOn(lost, survivor);
        if (stranded.isEmpty()) {
            strikeBesideDeadNode();
            queues.changer.change(survivor, dice.pick(QUEUES), "changes of queues with a dead node");
            counts.add("retirements with a dead node");
            ring.retire(survivor, dice.pick(QUEUES));
        } else if (stranded.size() < QUEUES.size()) {
            ring.unbindStranded(survivor, stranded);
        }
        if (stranded.isEmpty() && !shovels.hasClassicQueueOn(lost, survivor)) {
            counts.add("shovels with a dead node");
            counts.add("expected waits with a dead node", plan.statesWait() ? 1 : 0);
            return;
        } else if (stranded.size() < QUEUES.size()) {
            awaitEveryKey();
        }
        nodes.heal();
    }

    private void strikeBesideDeadNode() throws IOException {
        standard.loseNode();
        if (plan.hasIncidents()) {
            for (WorkIncidents.Kind kind : List.of(incidentOf(seed / 3), incidentOf(seed / 3 + 3))) {
                incidents.strike(kind);
                counts.add(kind + " beside a dead node");
            }
            requests.strike(verbOf(seed / 3));
            counts.add(verbOf(seed / 3) + " beside a dead node");
        }
        if (plan.hasTenants()) {
            tenantIncidents.strike(dice.pick(List.of(TenantIncidents.Kind.values())));
            counts.add("incidents of tenants beside a dead node");
        }
    }

    /** Waits until a new message of each key has been processed, and no queue waits for another. */
    private void awaitEveryKey() {
        for (String key : KEYS) {
            List<Job> probes = new ArrayList<>();
            queues.await("a new message of " + key + " is processed", () -> {
                if (probes.isEmpty() || dice.oneIn(50)) { // A probe may be refused, dropped or expire like any message.
                    probes.add(clients.publish(
                            dice.pick(nodes.serving().toList()), RingClient.RING, key, Job.Fate.HEALTHY));
                }
                return probes.stream().anyMatch(jobs::isProcessedOnRing);
            });
        }
        queues.await(
                "no queue waits, and every publish is answered", () -> clients.areAnswered() && !nodes.hasRingWaits());
    }

    private void check() {
        if (shared != null) {
            clients.await("the shared ring settles, and its jobs are processed", shared::hasFinished);
            shared.checkOrder();
        }
        queues.await(
                "every confirmed message is delivered or counted",
                () -> jobs.missingOnRing().size() <= drops());
        clients.idle(2 * WorkNodes.REVIEW_MILLIS / ReplicatedCluster.TICK_MILLIS); // The statistics are then current.
        queues.await(
                "no queue reports a current problem",
                () -> nodes.problems().stream().map(ListedProblem::kind).allMatch(PROBLEMS_OF_THE_PAST::contains));
        jobs.checkOrderBehindShovels();
        counts.add("retired messages", ring.retiredMessages());
        ring.lostOrders().forEach(cause -> counts.add("runs that gave up order: " + cause));
        if (plan.protectsOrder()) {
            assertThat(ring.lostOrders()).as("why the ring gave up order").doesNotContain(LostOrder.Cause.MOVED);
        }
        if (ring.promisesOrder()) {
            counts.add("runs in order");
            counts.add("retired messages in order", ring.retiredMessages());
            for (String event : List.of(
                    RingOperator.BARE_RINGS,
                    "binds of a retiring queue",
                    "unbinds during a retirement",
                    "retiring leaders that woke up replaced",
                    "retirements after a ring change without consumers")) {
                counts.add(event + " in order", counts.of(event));
            }
            jobs.checkOrderOnRing();
        }
    }

    private long drops() {
        return nodes.drops(RULES)
                + (retirementChanges.hasEmptiedRing() ? nodes.drops(List.of(DropReason.UNROUTABLE)) : 0);
    }

    @Override
    protected String describe() {
        List<Job> missing = jobs.missingOnRing();
        return cluster.describe() + "\n" + plan + "\n" + ring.describe() + "\n" + drops() + " drops, " + missing.size()
                + " missing: " + missing.stream().limit(10).toList() + shovels.describe() + "\nproblems: "
                + nodes.problems() + "\n" + shared;
    }
}
