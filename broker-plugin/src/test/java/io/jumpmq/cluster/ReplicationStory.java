package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.TICK_MILLIS;
import static io.jumpmq.cluster.ReplicatedCluster.VHOST;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Story;
import io.jumpmq.store.SimulatedDisks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A seeded simulation of replicated queues on three to five whole brokers. Clients of all nodes publish, consume and
 * get, during a random selection of faults and replica changes. {@link ReplicatedCluster} checks the invariants
 * throughout and after the faults end.
 */
final class ReplicationStory extends Story {
    private static final int STEPS = 36;

    /**
     * Publishers slow down above this backlog or this many unanswered publishes, because more messages would only cost
     * time.
     */
    private static final int BACKLOG = 25;

    private static final int UNANSWERED = 8;

    /** A node is restored from a backup only if its last start is at least this long ago. */
    private static final long RESTORE_MILLIS = 4_000;

    private static final long LONG_ISOLATION_MILLIS = 7_000;

    /**
     * The faults and operations. Each seed uses a few, so that some runs stay calm and each fault also occurs alone.
     */
    private enum Event {
        CRASH,
        PAUSE,
        STALL,
        CUT,
        ISOLATION,
        BROKEN_LANES,
        STALLED_DISK,
        FROZEN_DISK,
        FULL_DISK,
        DAMAGE,
        WIPE,
        RESTORE,
        HAND_OVER,
        MEMBERS,
        MOVE
    }

    private final ReplicatedCluster cluster;
    private final List<Event> events = new ArrayList<>();
    private final List<QueueClient> publishers = new ArrayList<>();
    private final List<QueueClient> consumers = new ArrayList<>();
    private final Map<QueueHistory, CompletableFuture<?>> removals = new HashMap<>();
    private QueueHistory deadLetters;

    /** The only node that may lose data. The other replicas must make up for it. */
    private ClusteredNode victim;

    private SimulatedDisks image;
    private long victimStartMillis;
    private boolean hasWiped;
    private final boolean isElastic;

    ReplicationStory(long seed) {
        super(seed);
        isElastic = seed % 3 == 0;
        cluster = new ReplicatedCluster(random.split(), ledger, counts, this::trace);
    }

    @Override
    protected void run() throws IOException {
        int share = 2 + random.nextInt(4);
        for (Event event : Event.values()) {
            if (random.nextInt(share) == 0) {
                events.add(event);
            }
        }
        events.add(random.nextBoolean() ? Event.CRASH : Event.HAND_OVER);
        cluster.start(pick(List.of(3, 3, 3, 3, 4, 5, 5)), this::chooseLimits);
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(pick(List.of(0, 0, 5, 30)), 0, 0));
        declareQueues();
        cluster.checkIsolation();
        victim = pick(cluster.nodes());
        for (int i = 0; i < STEPS; i++) {
            step();
            passTime();
        }
        if (!hasWiped) {
            checkMajority();
        }
        if (cluster.nodes().size() == 5) {
            checkCutBesideDeadNode();
        }
        cluster.healAndCheck();
    }

    @Override
    protected String describe() {
        return events + " " + cluster.describe();
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    /** Chooses a node's transfer limits, mostly so small that a backlog takes several reads, windows and segments, and that queues wait for their comparison. */
    private void chooseLimits(ClusteredNode node) {
        TransferLimits limits = oneIn(5)
                ? TransferLimits.DEFAULT
                : new TransferLimits(
                        powerOfTwo(0, 3),
                        powerOfTwo(6, 16),
                        powerOfTwo(6, 16),
                        powerOfTwo(11, 17),
                        powerOfTwo(10, 16),
                        1);
        int segmentBytes = powerOfTwo(13, 16);
        cluster.trace(node.name() + " has " + limits + " and segments of " + segmentBytes);
        node.limits(limits, segmentBytes);
        node.drawTurns();
    }

    private int powerOfTwo(int lowest, int highest) {
        return 1 << random.nextInt(lowest, highest + 1);
    }

    // The queues.

    private void declareQueues() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            declare("quorum" + i, withElasticity(quorumArguments()));
        }
        if (events.contains(Event.MOVE)) {
            declare("classic", withElasticity(new HashMap<>()));
        }
    }

    private Map<String, Object> withElasticity(Map<String, Object> arguments) {
        if (isElastic) {
            arguments.remove("x-single-active-consumer");
            arguments.put("x-elastic", true);
            arguments.put("x-elastic-buckets", QueueHistory.BUCKETS);
            arguments.put("x-hash-header", QueueHistory.KEY_HEADER);
            arguments.put("x-member-grace", oneIn(3) ? 300 : 0);
        }
        return arguments;
    }

    private QueueHistory declare(String name, Map<String, Object> arguments) {
        cluster.trace("declare " + name + " " + arguments);
        return cluster.declare(pick(cluster.nodes()), name, arguments);
    }

    private Map<String, Object> quorumArguments() {
        Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", "quorum", "x-delivery-limit", 1_000));
        if (oneIn(4)) {
            arguments.put("x-max-length", 5 + random.nextInt(40));
            arguments.put("x-overflow", "reject-publish");
        }
        if (oneIn(4)) {
            arguments.put("x-single-active-consumer", true);
        }
        if (oneIn(2)) {
            arguments.put("x-quorum-initial-group-size", 5);
        }
        if (oneIn(3)) {
            if (deadLetters == null) {
                deadLetters = declare("dead", Map.of("x-queue-type", "quorum", "x-delivery-limit", 1_000));
            }
            arguments.put("x-dead-letter-exchange", "");
            arguments.put("x-dead-letter-routing-key", deadLetters.name);
            arguments.put("x-dead-letter-strategy", "at-least-once");
            arguments.put("x-overflow", "reject-publish");
            arguments.put(oneIn(3) ? "x-message-ttl" : "x-delivery-limit", oneIn(2) ? 1 : 700);
        }
        return arguments;
    }

    // Time and clients.

    /**
     * Lets clients work, mostly for a moment. Sometimes it runs until a replica set changes, when the next fault does
     * most harm.
     */
    private void passTime() {
        boolean untilChange = oneIn(5);
        long versions = cluster.versions();
        long end = cluster.nowMillis() + (untilChange || oneIn(10) ? random.nextInt(2_500) : random.nextInt(80));
        while (cluster.nowMillis() < end && !(untilChange && cluster.versions() != versions)) {
            work(end - cluster.nowMillis() > 100 ? 30 : 3);
            cluster.tick(oneIn(4) ? 1 : TICK_MILLIS);
        }
        if (oneIn(2)) {
            work(2);
            cluster.brokers.runPartly(random.nextInt(60));
        }
        if (events.contains(Event.RESTORE) && !hasWiped && (image == null || oneIn(4))) {
            image = cluster.faults.image(victim, random);
        }
        if (oneIn(3)) {
            cluster.checkDisks();
        }
    }

    /** Lets each client act with a probability of one in {@code times}, and sometimes stalls a disk briefly. */
    private void work(int times) {
        publishers.removeIf(client -> !client.isOpen());
        consumers.removeIf(client -> !client.isOpen());
        for (QueueClient publisher : publishers) {
            boolean slows = publisher.queue.owed.size() > BACKLOG || publisher.unanswered() > UNANSWERED;
            for (int i = oneIn(slows ? 10 * times : times) ? 1 + random.nextInt(3) : 0; i > 0; i--) {
                publisher.publish(oneIn(50) ? random.nextInt(20_000) : 0, !oneIn(4));
            }
        }
        for (QueueClient consumer : consumers) {
            if (oneIn(times)) {
                consumer.held().forEach(delivery -> settle(consumer, delivery));
            }
        }
        ClusteredNode node = pick(cluster.nodes());
        if (node.isUp() && oneIn(3) && !node.broker().isDiskStalled()) {
            node.broker().stallDisk(random.nextInt(60));
        }
    }

    private void settle(QueueClient consumer, QueueClient.Delivery delivery) {
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> {}
            case 3, 4 -> consumer.requeue(delivery);
            case 5 -> consumer.reject(delivery);
            default -> consumer.ack(delivery);
        }
    }

    private void connect(ClusteredNode node, QueueHistory queue) {
        if (!node.hasBegun() || queue == deadLetters) {
            return;
        }
        if (publishers.size() < 4 && (publishers.size() <= consumers.size() || oneIn(2))) {
            publishers.add(traced("publishes", cluster.connect(node, queue)));
        } else if (consumers.size() > 3) {
            traced("leaves", consumers.remove(random.nextInt(consumers.size()))).close();
        } else if (oneIn(4)) {
            consumers.add(traced("gets", cluster.connect(node, queue)));
            consumers.get(consumers.size() - 1).get();
        } else if (oneIn(12)) {
            traced("purges", cluster.connect(node, queue)).purge();
        } else {
            consumers.add(
                    traced("consumes", cluster.connect(node, queue)).consume(1 + random.nextInt(8), memberArguments()));
        }
    }

    private Map<String, Object> memberArguments() {
        return isElastic && oneIn(2)
                ? Map.of("x-member-id", "m" + random.nextInt(3), "x-weight", 1 + random.nextInt(3))
                : Map.of();
    }

    private QueueClient traced(String action, QueueClient client) {
        cluster.trace(client + " " + action);
        return client;
    }

    // Faults.

    private void step() throws IOException {
        QueueHistory queue = pick(cluster.queues());
        ClusteredNode leader = cluster.leader(queue);
        ClusteredNode node = leader != null && oneIn(2) ? leader : pick(cluster.nodes());
        if (publishers.size() + consumers.size() < 4 || oneIn(6)) {
            connect(pick(cluster.nodes()), queue);
        } else if (oneIn(2)) {
            recover();
        } else {
            happen(pick(events), queue, node, pick(cluster.nodes()));
        }
    }

    private void recover() throws IOException {
        for (ClusteredNode node : cluster.nodes()) {
            if (!node.isUp() && !oneIn(3)) {
                if (node == victim && oneIn(2)) {
                    cluster.faults.repair(node);
                }
                node.loops(1 + random.nextInt(3));
                cluster.faults.start(node);
                victimStartMillis = node == victim ? cluster.nowMillis() : victimStartMillis;
            } else if (node.isPaused() && !oneIn(3)) {
                cluster.faults.resume(node);
            } else if (node.isUp() && !oneIn(3)) {
                cluster.faults.healDisk(node);
            }
        }
        if (!oneIn(3)) {
            cluster.faults.healNetwork();
        }
        ClusteredNode asked = pick(cluster.nodes());
        if (asked.hasBegun()) {
            cluster.faults.forgetWiped(asked);
        }
    }

    private void happen(Event event, QueueHistory queue, ClusteredNode node, ClusteredNode other) throws IOException {
        if (!node.isUp()) {
            return;
        }
        ReplicaFaults faults = cluster.faults;
        switch (event) {
            case CRASH -> crash(node);
            case PAUSE -> faults.pause(node);
            case STALL -> stall(node);
            case CUT -> {
                boolean outward = oneIn(2);
                faults.cut(outward ? node : other, outward ? other : node);
            }
            case ISOLATION -> isolate(node);
            case BROKEN_LANES -> faults.breakLanes(node, other);
            case STALLED_DISK -> faults.stallDisk(node);
            case FROZEN_DISK -> faults.freezeDisk(node);
            case FULL_DISK -> {
                faults.fillDisk(node);
                publishers.forEach(publisher -> publisher.publish(20_000, true));
            }
            case DAMAGE -> damage(queue);
            case WIPE -> wipe();
            case RESTORE -> restore();
            case HAND_OVER -> ask(node, new Command.TransferLead(VHOST, queue.name, other.id()));
            case MEMBERS -> changeMembers(queue, node, other);
            case MOVE -> ask(node, new Command.MoveQueue(VHOST, queue.name, other.id()));
        }
    }

    /** The next steps usually heal the network, so some isolations first last until the node has sent its clients away. */
    private void isolate(ClusteredNode node) {
        cluster.faults.isolate(node);
        if (oneIn(4)) {
            cluster.run(LONG_ISOLATION_MILLIS);
        }
    }

    private void stall(ClusteredNode node) {
        long millis = random.nextInt(200, 2_500);
        if (oneIn(2)) {
            cluster.faults.stall(node, millis);
        } else {
            cluster.faults.stall(node, pick(node.broker().loops()), millis);
        }
    }

    /**
     * Runs a {@link MajorityCheck}. If a node may have lost data, it is put in the faulty minority.
     */
    private void checkMajority() throws IOException {
        if (events.contains(Event.CRASH) && oneIn(2)) {
            cluster.nodes().stream().filter(ClusteredNode::isUp).forEach(cluster.faults::crash);
        }
        boolean mayHaveLostData = counts.of("restored images") + counts.of("damaged records") > 0;
        List<ClusteredNode> nodes = new ArrayList<>(cluster.nodes());
        Collections.rotate(nodes, random.nextInt(nodes.size()));
        nodes.sort(Comparator.comparing((ClusteredNode node) -> !(mayHaveLostData && node == victim))
                .thenComparing(node -> !cluster.faults.affects(node)));
        new MajorityCheck(cluster, nodes.subList(0, (nodes.size() - 1) / 2), counts).run(queuesThatMustConfirm());
    }

    /** The quorum queues without a length limit, since a full queue confirms nothing. */
    private List<QueueHistory> queuesThatMustConfirm() {
        return cluster.queues().stream()
                .filter(queue -> queue.isQuorum && !queue.refusesPublishes)
                .toList();
    }

    /**
     * Kills a queue's leader and cuts the link of one of its followers, in either order, and runs a {@link MajorityCheck}
     * while both faults last. The link often leads to the catalog's leader.
     */
    private void checkCutBesideDeadNode() throws IOException {
        cluster.faults.healAll();
        cluster.await("all replicas in sync", () -> cluster.queues().stream().allMatch(cluster::isSettled));
        cluster.await("a catalog leader", () -> cluster.brokers.leader() != null);
        QueueHistory queue =
                pick(cluster.queues().stream().filter(each -> each.isQuorum).toList());
        ClusteredNode dead = cluster.leader(queue);
        ClusteredNode one = pick(cluster.followers(queue));
        ClusteredNode other = oneIn(3) ? pick(cluster.nodes()) : cluster.brokers.leader();
        List<Runnable> faults = new ArrayList<>(List.of(() -> cluster.faults.crash(dead), () -> cut(one, other)));
        Collections.rotate(faults, random.nextInt(2));
        for (Runnable fault : faults) {
            fault.run();
            cluster.run(random.nextInt(6_000));
        }
        counts.add("cuts beside a dead node", other == one || other == dead ? 0 : 1);
        new MajorityCheck(cluster, List.of(dead), counts).runWithCut(queuesThatMustConfirm(), one, other);
    }

    /** Cuts a link in one direction or in both. */
    private void cut(ClusteredNode one, ClusteredNode other) {
        int ways = random.nextInt(4);
        if (ways != 0) {
            cluster.faults.cut(one, other);
        }
        if (ways != 1) {
            cluster.faults.cut(other, one);
        }
    }

    private void crash(ClusteredNode node) {
        for (ClusteredNode one : oneIn(10) ? cluster.nodes() : List.of(node)) {
            if (one.isUp()) {
                cluster.faults.crash(one);
            }
        }
    }

    private void damage(QueueHistory queue) {
        List<String> flushed = hasWiped ? List.of() : List.copyOf(cluster.flushed(queue, victim));
        if (queue.isQuorum && queue != deadLetters && !flushed.isEmpty()) {
            String message = pick(flushed);
            if (cluster.ledger.confirmed().contains(message)
                    && cluster.faults.damage(victim, message)
                    && victim.isUp()
                    && oneIn(2)) {
                cluster.faults.crash(victim); // An operator stops the node to repair it.
            }
        }
    }

    /**
     * Restores the victim's disks from an earlier copy. Often all nodes stop first, so that the catalog cannot tell
     * which replica ran last.
     */
    private void restore() throws IOException {
        // A restored node takes its incarnation number from the clock, in seconds. So a few seconds must have passed
        // since its last start, for the number to rise.
        if (image == null || hasWiped || cluster.nowMillis() - victimStartMillis < RESTORE_MILLIS) {
            return;
        }
        for (ClusteredNode node : oneIn(2) ? cluster.nodes() : List.of(victim)) {
            if (node.isUp()) {
                cluster.faults.crash(node);
            }
        }
        if (oneIn(2) || !cluster.nodes().stream().allMatch(victim::isLogCoveredBy)) {
            cluster.trace("mark the image");
            image.markRestored();
        }
        cluster.faults.restore(victim, image);
        image = null;
    }

    private void wipe() throws IOException {
        if (!hasWiped && oneIn(2)) {
            hasWiped = true;
            cluster.faults.wipe(victim);
            cluster.trace("add " + cluster.add(this::chooseLimits).name());
        }
    }

    /**
     * Adds or removes a replica. At least two remain, even if a removal whose outcome is unknown still takes effect.
     */
    private void changeMembers(QueueHistory queue, ClusteredNode asked, ClusteredNode member) {
        CompletableFuture<?> last = removals.getOrDefault(queue, CompletableFuture.completedFuture(null));
        boolean isDecided = last.handle((unused, failure) -> failure == null || isRefusal(failure))
                .getNow(false);
        if (!queue.hasReplicaOn(member.id())) {
            ask(asked, new Command.AddReplica(VHOST, queue.name, member.id()));
        } else if (isDecided && queue.replicas().size() > 2 && queue.set().leaving() == null) {
            removals.put(queue, cluster.ask(asked, new Command.RemoveReplica(VHOST, queue.name, member.id())));
        }
    }

    private static boolean isRefusal(Throwable failure) {
        return failure instanceof RefusedCommandException || failure.getCause() instanceof RefusedCommandException;
    }

    private void ask(ClusteredNode node, Command command) {
        var unused = cluster.ask(node, command);
    }
}
