package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Move;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.cluster.WorkLedger.Fate;
import io.jumpmq.cluster.WorkLedger.Job;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Story;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A seeded simulation of all per-key features together, on three whole brokers. An ordered ring feeds queues with
 * random settings for retries, deduplication, TTLs and limits. Consumers fail, die and are redeployed. Operators change
 * the ring, pause keys, inspect and move messages, retire and delete queues, and drain nodes. With most seeds, nodes
 * also crash, stall and are partitioned, and some runs end with a node permanently down.
 *
 * <p>In the end the running nodes must serve every key, no ring wait may remain, and every confirmed message must have
 * been processed, dead-lettered or counted as dropped. The {@link WorkLedger} checks order, duplicates, pauses and
 * limits.
 */
final class KeyedWorkStory extends Story {
    private static final List<String> QUEUES = List.of("a", "b", "c", "d");
    private static final List<String> KEYS =
            IntStream.range(0, 8).mapToObj(i -> "k" + i).toList();
    private static final int STEPS = 50;
    private static final int MAX_UNANSWERED = 8;

    /**
     * A consumer rejects a message without requeueing after this many failures, so that retries end even without a
     * delivery limit.
     */
    private static final int MAX_FAILURES = 2 * WorkQueue.DELIVERY_LIMIT;

    /** The drop reasons that a queue's settings or its deletion explain. */
    private static final List<DropReason> RULES = List.of(
            DropReason.EXPIRED,
            DropReason.MAXLEN,
            DropReason.REJECTED,
            DropReason.DELIVERY_LIMIT,
            DropReason.QUEUE_DELETED);

    private final ReplicatedCluster cluster;
    private final WorkLedger jobs;
    private final Map<String, WorkQueue> queues = new LinkedHashMap<>();
    private final List<WorkClient> clients = new ArrayList<>();
    private final Map<String, Long> retiredAtMillis = new HashMap<>();
    private final Map<DropReason, Long> dropsOfCrashedNodes = new EnumMap<>(DropReason.class);

    /** Whether nodes crash, stall and are partitioned. Otherwise operators only drain them. */
    private final boolean hasFailures = !oneIn(3);

    private final boolean hasClassicQueues = oneIn(2);

    /**
     * Whether the run avoids the settings and operations that give up order. Other runs nearly always give it up
     * somewhere, and then cannot check it.
     */
    private final boolean protectsOrder;

    private final long timeoutMillis;
    private boolean keepsOrder;

    /** The queue whose consumers currently process nothing, so that it builds a backlog; empty for none. */
    private String slowQueue = "";

    /**
     * Whether the ring has the policy key {@code retire-after}, which retires queues without consumers. If so, a queue
     * whose consumers are redeployed gets no new ones until the next deployment.
     */
    private final boolean retiresAbandonedQueues;

    private final boolean mayLoseNode;

    private String abandonedQueue = "";

    private ClusteredNode drained;
    private int connections;

    KeyedWorkStory(long seed) {
        super(seed);
        protectsOrder = seed % 5 < 2;
        int drawnTimeoutMillis = pick(List.of(0, 0, 2_000, 10_000));
        timeoutMillis = protectsOrder ? 0 : drawnTimeoutMillis;
        keepsOrder = timeoutMillis == 0;
        retiresAbandonedQueues = seed % 4 == 0;
        mayLoseNode = seed % 3 != 0;
        cluster = new ReplicatedCluster(random.split(), ledger, counts, this::trace);
        jobs = new WorkLedger(counts, cluster::trace);
    }

    @Override
    protected void run() throws IOException {
        declare();
        for (int i = 0; i < STEPS; i++) {
            step(pick(cluster.nodes()), pick(cluster.nodes()));
            for (int ticks = random.nextInt(oneIn(10) ? 200 : 12); ticks > 0; ticks--) {
                publish();
                work();
                cluster.tick(oneIn(3) ? 1 : ReplicatedCluster.TICK_MILLIS);
            }
            cluster.brokers.runPartly(random.nextInt(40));
        }
        heal();
        slowQueue = "";
        abandonedQueue = "";
        if (retiresAbandonedQueues) {
            await("all nodes have started", () -> serving().count() == 3);
            insist(cluster.nodes().get(0), retireAfter(0));
            counts.add(
                    "automatic retirements",
                    automaticRetirements(cluster.nodes().get(0)));
        }
        if (hasFailures && mayLoseNode) {
            loseNode(pick(cluster.nodes()));
        }
        awaitEveryKey();
        await("every retirement has ended", () -> retirements().findAny().isEmpty());
        await(
                "every confirmed message is delivered or counted",
                () -> jobs.missing().size() <= drops());
        running().forEach(node -> counts.add("retired messages", retiredMessages(node)));
        boolean reportsLostOrder =
                running().anyMatch(node -> node.broker().vhost().ringWaits().hasLostOrders());
        if (keepsOrder && !reportsLostOrder) {
            running().forEach(node -> counts.add("retired messages in order", retiredMessages(node)));
            counts.add("binds during a retirement in order", counts.of("binds during a retirement"));
            counts.add("runs in order");
            jobs.checkOrder();
        }
    }

    private void declare() throws IOException {
        cluster.start(3, node -> {});
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(pick(List.of(0, 5, 30)), 0, 0));
        ClusteredNode first = cluster.nodes().get(0);
        cluster.command(first, RingCommands.declareRing(first.broker(), timeoutMillis));
        Map<String, Object> quorum = Map.of("x-queue-type", "quorum", "x-delivery-limit", -1);
        cluster.command(first, RingCommands.declareQueue(first.broker(), WorkLedger.DEAD_LETTERS, quorum));
        QUEUES.forEach(this::declareQueue);
        cluster.command(first, RingCommands.setWeights(QUEUES, queue -> 1));
        if (retiresAbandonedQueues) {
            cluster.command(first, retireAfter(500));
            abandonedQueue = pick(QUEUES);
        }
        cluster.run(500);
    }

    private static Command retireAfter(int millis) {
        Map<String, Object> definition = Map.of("retire-after", millis);
        return new Command.SetPolicy(
                VHOST, Policy.of("retire", RingClient.RING, Policy.Target.EXCHANGES, 0, definition, false));
    }

    private static long automaticRetirements(ClusteredNode node) {
        return Rings.require(node.broker().vhost(), RingClient.RING).history().stream()
                .filter(entry -> entry.user().equals("x-retire-after"))
                .count();
    }

    private void declareQueue(String name) {
        WorkQueue queue = WorkQueue.draw(name, !hasClassicQueues || oneIn(2), !protectsOrder, random);
        queues.put(name, queue);
        jobs.declared(name, queue.deduplicates());
        keepsOrder &= !queue.dropsHead();
        ClusteredNode home = pick(cluster.nodes());
        cluster.command(home, RingCommands.declareQueue(home.broker(), name, queue.arguments()));
    }

    private void step(ClusteredNode node, ClusteredNode other) throws IOException {
        if (!node.hasBegun() || node.isPaused() || oneIn(8)) {
            heal();
        } else if (hasFailures && oneIn(5)) {
            fail(node, other);
        } else {
            operate(node, other, pick(QUEUES));
            bindAgain(node);
        }
    }

    private void fail(ClusteredNode node, ClusteredNode other) {
        jobs.leaderMayBeLost();
        switch (random.nextInt(7)) {
            case 0, 1 -> crash(node);
            case 2 -> cluster.faults.isolate(node);
            case 3 -> cluster.faults.breakLanes(node, other);
            case 4 -> cluster.faults.stall(node, random.nextInt(5_000));
            case 5 -> cluster.faults.stall(node, pick(node.broker().loops()), random.nextInt(300));
            default -> node.broker().stallDisk(random.nextInt(300));
        }
    }

    private void operate(ClusteredNode node, ClusteredNode other, String queue) throws IOException {
        String backlogged = slowQueue.isEmpty() || oneIn(4) ? queue : slowQueue;
        switch (random.nextInt(26)) {
            case 0 -> ask(node, new Command.TransferLead(VHOST, queue, other.id()));
            case 1 -> ask(node, new Command.MoveQueue(VHOST, queue, other.id()));
            case 2 -> node.broker().pageOut();
            case 3, 4, 5 -> slowQueue = queue;
            case 6, 7 -> pause(queue, pick(KEYS));
            case 8, 9 -> resume(pick(KEYS));
            case 10, 11 -> look(node, backlogged);
            case 12, 13 -> moveToRing(node, backlogged);
            case 14 -> {
                if (!protectsOrder) {
                    replace(node, queue);
                }
            }
            case 15 -> drain(node);
            case 16 -> deploy(queue);
            case 17 -> returnLeads(node);
            case 18, 19, 20 -> retire(node, backlogged);
            default -> changeRing(node, queue);
        }
    }

    /**
     * Transfers the leadership of each queue back to its preferred leader now. The cluster does that by itself only
     * after a delay that is longer than most runs.
     */
    private void returnLeads(ClusteredNode node) {
        List<ReplicaRequest> requests = new ArrayList<>();
        for (QueueRecord queue : node.broker().vhost().queuesInOrder()) {
            ReplicaSet set = queue.replicas();
            if (set != null && set.preferred() != null) {
                requests.add(ReplicaRequest.of(queue, set, ReplicaRequest.Kind.RETURN_LEAD, set.preferred()));
            }
        }
        ask(node, new Command.ChangeReplicas(requests));
    }

    // Faults of nodes.

    private void crash(ClusteredNode node) {
        counts.add("crashes during a retirement", retirements().findAny().isPresent() ? 1 : 0);
        hangUp(node);
        RULES.forEach(reason -> dropsOfCrashedNodes.merge(reason, drops(node, reason), Long::sum));
        drained = node == drained ? null : drained;
        cluster.faults.crash(node);
    }

    private void drain(ClusteredNode node) {
        if (drained == null) {
            counts.add("drains");
            cluster.trace("drain " + node.name());
            drained = node;
            node.drain(true);
            broker(node).queues().interruptClients(true);
            hangUp(node);
        }
    }

    private void heal() throws IOException {
        cluster.faults.healExcept(List.of());
        if (drained != null) {
            cluster.trace("revive " + drained.name());
            drained.drain(false);
            broker(drained).queues().interruptClients(false);
            drained = null;
        }
    }

    /**
     * Kills a node, and unbinds its classic queues one by one, as an operator would. The other nodes must serve every
     * key without it. The node is started again only if it has classic queues, so that their messages can be accounted
     * for.
     */
    private void loseNode(ClusteredNode lost) throws IOException {
        await("all nodes have started", () -> serving().count() == 3);
        counts.add("nodes dead for good");
        jobs.leaderMayBeLost();
        crash(lost);
        ClusteredNode survivor = serving().findFirst().orElseThrow();
        await(
                "the failover",
                () -> broker(survivor).catalog().cluster().availability().down().contains(lost.id()));
        List<String> stranded = QUEUES.stream()
                .filter(name -> !queues.get(name).isQuorum())
                .filter(name -> record(survivor, name).leaderNode().node().equals(lost.id()))
                .toList();
        if (stranded.isEmpty()) {
            counts.add("retirements with a dead node");
            retire(survivor, pick(QUEUES));
            return;
        }
        if (stranded.size() < QUEUES.size()) {
            List<String> left = new ArrayList<>(QUEUES);
            left.removeAll(stranded);
            insist(survivor, RingCommands.setWeights(left, queue -> 1));
            stranded.forEach(name -> insist(survivor, RingCommands.unbind(survivor.broker(), name)));
            stranded.forEach(name -> insist(survivor, RingCommands.setWeights(List.of(name), queue -> 0)));
            for (Retirement retirement : survivor.broker().vhost().retirements().of(RingClient.RING)) {
                ask(survivor, new Command.CancelRetirement(VHOST, RingClient.RING, retirement.queue()));
            }
            if (timeoutMillis == 0) {
                keepsOrder = false;
                insist(survivor, new Command.ReleaseRing(VHOST, RingClient.RING));
            }
            counts.add("rings that lose queues with their node");
            awaitEveryKey();
        }
        heal();
    }

    // What operators do.

    private void changeRing(ClusteredNode node, String kept) {
        counts.add("ring changes");
        List<String> changed = QUEUES.stream()
                // Giving a retiring queue a weight ends its retirement.
                .filter(queue -> !isRetiring(queue) || (!protectsOrder && oneIn(30)))
                .toList();
        if (changed.contains(kept)) {
            counts.add("ring changes during a retirement", changed.size() < QUEUES.size() ? 1 : 0);
            ask(
                    node,
                    oneIn(3)
                            ? RingCommands.moveTo(changed, kept)
                            : RingCommands.setWeights(changed, queue -> random.nextInt(queue.equals(kept) ? 1 : 0, 3)));
        }
    }

    private void retire(ClusteredNode node, String queue) {
        cluster.trace("retire " + queue);
        retiredAtMillis.put(queue, cluster.nowMillis());
        ask(node, RingCommands.retire(queue));
    }

    /** Binds some retiring queues, as their applications do when they start again. */
    private void bindAgain(ClusteredNode node) {
        for (Retirement retirement : node.broker().vhost().retirements().of(RingClient.RING)) {
            if (oneIn(6)) {
                counts.add("binds during a retirement");
                cluster.trace("bind " + retirement.queue() + " again");
                ask(node, RingCommands.bind(node.broker(), retirement.queue()));
            }
        }
    }

    /** Whether a queue is retiring, or the command to retire it may still be in flight. */
    private boolean isRetiring(String queue) {
        return cluster.nowMillis() < retiredAtMillis.getOrDefault(queue, 0L) + 500
                || retirements().anyMatch(retirement -> retirement.queue().equals(queue));
    }

    private Stream<Retirement> retirements() {
        return running().flatMap(node -> node.broker().vhost().retirements().of(RingClient.RING).stream());
    }

    private static long retiredMessages(ClusteredNode node) {
        return Rings.require(node.broker().vhost(), RingClient.RING)
                .retiredMessages()
                .sum();
    }

    private void pause(String queue, String key) {
        cluster.trace("pause " + key + " in " + queue);
        int resumes = (int) counts.of("resumes");
        act(queue, Action.PAUSE, key, () -> {
            counts.add("pauses of keys");
            if (resumes == counts.of("resumes")) {
                jobs.paused(queue, key);
            }
        });
    }

    private void resume(String key) {
        counts.add("resumes");
        jobs.resuming(key);
        QUEUES.forEach(queue -> act(queue, Action.RESUME, key, () -> cluster.trace(queue + " resumes " + key)));
    }

    /** Pauses or resumes a key at the queue's leader, if one runs. */
    private void act(String queue, Action action, String key, Runnable done) {
        for (ClusteredNode node : running().toList()) {
            QueueRecord record = record(node, queue);
            QueueLeader leader = record == null ? null : leaderOn(node, record);
            if (leader != null) {
                Loop loop = node.broker().loops().get(0);
                Runnable request = () -> leader.keys()
                        .act(loop, action, key.getBytes(UTF_8), KeyOperations.ANY_POSITION, reply -> {
                            if (reply.equals(new QueueReply.Answered<>(Outcome.DONE))) {
                                done.run();
                            }
                        });
                node.broker().execute(loop, () -> loop.run(request));
            }
        }
    }

    private static QueueLeader leaderOn(ClusteredNode node, QueueRecord queue) {
        if (queue.replicas() == null) {
            return broker(node).queues().localQueue(queue.id());
        }
        return queue.replicas().replicas().stream()
                .filter(replica -> replica.node().equals(node.id()))
                .findAny()
                .map(replica -> broker(node).queues().localQueue(replica.storeId()))
                .orElse(null);
    }

    /**
     * Inspects messages as an operator does. Plain queues are skipped, because a consumer could overtake the inspected
     * messages.
     */
    private void look(ClusteredNode node, String name) {
        QueueRecord queue = record(node, name);
        if (queue != null && queues.get(name).isElastic()) {
            counts.add("looks");
            cluster.trace("look at " + name);
            for (int i = 0; i <= WorkQueue.DELIVERY_LIMIT; i++) {
                var unused = new OperatorChannel(broker(node))
                        .get(node.broker().vhost(), queue, 3, Settlement.RELEASE, "guest");
            }
        }
    }

    private void moveToRing(ClusteredNode node, String name) {
        QueueRecord queue = record(node, name);
        if (queue != null && !protectsOrder) {
            cluster.trace("move messages of " + name);
            VirtualHost vhost = node.broker().vhost();
            Move move = new Move(vhost, vhost.requireExchange(RingClient.RING), null, 5, "guest", message -> {
                jobs.moved(new String(message.body(), UTF_8));
                return null;
            });
            var unused = new OperatorChannel(broker(node)).move(queue, move);
        }
    }

    /**
     * Deletes a queue with its backlog, and declares a new one with the same name. All faults end first, so that the
     * queue's leader is up to count the deleted messages as dropped.
     */
    private void replace(ClusteredNode node, String name) throws IOException {
        heal();
        insist(
                node,
                RingCommands.setWeights(List.of(QUEUES.get((QUEUES.indexOf(name) + 1) % QUEUES.size())), queue -> 1));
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
        clients.forEach(WorkClient::listen);
        counts.add("deletions");
        declareQueue(name);
    }

    private void ask(ClusteredNode node, Command command) {
        var unused = cluster.ask(node, command);
    }

    /** Repeats a command until the cluster has recovered enough to accept it. */
    private void insist(ClusteredNode node, Command command) {
        for (int attempt = 0; attempt < 100; attempt++) {
            CompletableFuture<?> answer = cluster.ask(node, command);
            cluster.await("an answer to " + command, answer::isDone);
            if (!answer.isCompletedExceptionally()) {
                return;
            }
            cluster.run(200);
        }
        throw new AssertionError("the cluster keeps refusing " + command);
    }

    // What clients do.

    private void publish() {
        serving().forEach(node -> {
            WorkClient publisher = publisherAt(node);
            if (publisher.unanswered() < MAX_UNANSWERED && oneIn(4)) {
                Job resent = jobs.nextResend();
                Job job = resent != null ? resent : jobs.create(pick(KEYS), drawFate());
                publisher.publish(job);
                if (resent != null || oneIn(20)) {
                    counts.add("resends");
                    publisher.publish(job);
                }
            }
        });
    }

    private Fate drawFate() {
        return oneIn(60) ? Fate.FATAL : oneIn(40) ? Fate.POISON : oneIn(8) ? Fate.FLAKY : Fate.HEALTHY;
    }

    private WorkClient publisherAt(ClusteredNode node) {
        return clients.stream()
                .filter(client -> client.node == node && client.queue().isEmpty() && client.isOpen())
                .findAny()
                .orElseGet(() -> connect(node));
    }

    private WorkClient connect(ClusteredNode node) {
        WorkClient client = new WorkClient(node, ++connections, jobs);
        clients.add(client);
        return client;
    }

    private void hangUp(ClusteredNode node) {
        clients.stream().filter(client -> client.node == node).forEach(WorkClient::hangUp);
        clients.removeIf(client -> !client.isOpen());
    }

    private void deploy(String queue) {
        counts.add("deployments");
        abandonedQueue = retiresAbandonedQueues ? queue : "";
        cluster.trace("deploy the consumers of " + queue);
        consumersOf(queue).forEach(WorkClient::leaveInOrder);
    }

    private Stream<WorkClient> consumersOf(String queue) {
        return clients.stream().filter(client -> client.queue().equals(queue));
    }

    /** Keeps two consumers at each queue, and lets each settle one delivery. */
    private void work() {
        if (retirements().findAny().isPresent()) {
            jobs.retiring();
        }
        clients.forEach(WorkClient::listen);
        clients.removeIf(client -> !client.isOpen());
        String wanted = oneIn(5) ? WorkLedger.DEAD_LETTERS : pick(QUEUES);
        List<ClusteredNode> nodes = serving().toList();
        if (!nodes.isEmpty()
                && !wanted.equals(abandonedQueue)
                && consumersOf(wanted).count() < 2) {
            // In a plain queue, only a prefetch of 1 keeps the order through a requeue.
            boolean isPlain = queues.containsKey(wanted) && !queues.get(wanted).isElastic();
            connect(pick(nodes)).consume(wanted, isPlain ? 1 : 5);
        }
        for (WorkClient consumer : clients) {
            Job job = consumer.next();
            if (job != null && consumer.queue().equals(WorkLedger.DEAD_LETTERS)) {
                consumer.ack();
            } else if (job != null && !consumer.queue().equals(slowQueue)) {
                process(consumer, job);
            }
        }
    }

    private void process(WorkClient consumer, Job job) {
        if (job.fate == Fate.HEALTHY || (job.fate == Fate.FLAKY && job.failures > 0)) {
            cluster.trace(consumer.queue() + " processes " + job);
            jobs.processed(job);
            if (oneIn(30)) {
                counts.add("copies by consumers");
                consumer.publish(jobs.copyOf(job));
            }
            consumer.ack();
            return;
        }
        cluster.trace(consumer.queue() + " fails " + job);
        counts.add("failures: " + job.fate);
        if (++job.failures > MAX_FAILURES) {
            consumer.reject(false);
        } else if (job.fate == Fate.FATAL) {
            consumer.hangUp();
        } else if (oneIn(3)) {
            consumer.nack();
        } else {
            consumer.reject(true);
        }
    }

    // The final checks.

    /** Waits until a new message of each key has been processed, and no queue waits for another. */
    private void awaitEveryKey() {
        for (String key : KEYS) {
            List<Job> probes = new ArrayList<>();
            await("a new message of " + key + " is processed", () -> {
                if (probes.isEmpty() || oneIn(50)) { // A probe may be refused, dropped or expire like any message.
                    probes.add(jobs.create(key, Fate.HEALTHY));
                    publisherAt(pick(serving().toList())).publish(probes.get(probes.size() - 1));
                }
                return probes.stream().anyMatch(jobs::isProcessed);
            });
        }
        await(
                "no queue waits, and every publish is answered",
                () -> clients.stream().allMatch(client -> client.unanswered() == 0)
                        && running()
                                .allMatch(node ->
                                        node.broker().vhost().ringWaits().all().isEmpty()));
    }

    /** Waits for a condition, while consumers work and an operator resumes paused keys. */
    private void await(String what, BooleanSupplier condition) {
        cluster.await(what, () -> {
            work();
            if (oneIn(3)) {
                resume(pick(KEYS));
            }
            return serving().findAny().isPresent() && condition.getAsBoolean();
        });
    }

    private long drops() {
        long total = 0;
        for (DropReason reason : RULES) {
            total += dropsOfCrashedNodes.getOrDefault(reason, 0L);
            total += cluster.nodes().stream()
                    .filter(ClusteredNode::isUp)
                    .mapToLong(node -> drops(node, reason))
                    .sum();
        }
        return total;
    }

    private static long drops(ClusteredNode node, DropReason reason) {
        return broker(node).counters().drops().total(reason);
    }

    private Stream<ClusteredNode> running() {
        return cluster.nodes().stream().filter(ClusteredNode::hasBegun);
    }

    private Stream<ClusteredNode> serving() {
        return running().filter(node -> node != drained);
    }

    private static Broker broker(ClusteredNode node) {
        return node.broker().broker();
    }

    private static QueueRecord record(ClusteredNode node, String queue) {
        return node.broker().vhost().queue(queue);
    }

    @Override
    protected String describe() {
        List<Job> missing = jobs.missing();
        return cluster.describe() + "\ntimeout " + timeoutMillis + "\n" + queues.values() + "\n" + drops() + " drops, "
                + missing.size() + " missing: " + missing.stream().limit(10).toList() + "\nretirements: "
                + retirements().toList() + "\nfirst waits: "
                + running()
                        .flatMap(node ->
                                node.broker().vhost().ringWaits().all().stream().limit(1))
                        .toList();
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }
}
