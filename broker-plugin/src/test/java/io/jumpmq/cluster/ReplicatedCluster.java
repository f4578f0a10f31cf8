package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.PublishersOrder;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A {@link ClusterOfBrokers} with queues, clients and faults, for seeded and for scripted tests of replication. While
 * it runs, it checks the catalogs' replica sets ({@link QueueHistory}), what replicas have flushed ({@link
 * ReplicaInvariants}) and what clients see.
 */
final class ReplicatedCluster {
    static final String VHOST = SimulatedNode.VHOST;
    static final int TICK_MILLIS = 20;

    private static final int RECOVERY_MILLIS = 120_000;

    final ClusterOfBrokers brokers;
    final ReplicaFaults faults;
    final ConfirmLedger ledger;

    private final SplittableRandom random;
    private final EventCounts counts;
    private final Consumer<String> trace;
    private final Map<QueueHistory, ReplicaInvariants> queues = new LinkedHashMap<>();
    private final List<QueueClient> clients = new ArrayList<>();
    private final long startMillis;

    /** When each node was last down in any running node's catalog. */
    private final Map<NodeId, Long> declaredDownMillis = new HashMap<>();

    private long checkedVersions;
    private long nextConnectionTickMillis = Long.MAX_VALUE;
    private Runnable afterTick = () -> {};

    ReplicatedCluster(SplittableRandom random, ConfirmLedger ledger, EventCounts counts, Consumer<String> trace) {
        this.random = random;
        this.ledger = ledger;
        this.counts = counts;
        this.brokers = new ClusterOfBrokers(random.split(), Flaw.none());
        this.startMillis = brokers.nowMillis();
        this.trace = step -> trace.accept(nowMillis() + " ms: " + step);
        this.faults = new ReplicaFaults(this, counts);
    }

    static String nameOf(NodeId node) {
        return "n" + node.value().getLeastSignificantBits();
    }

    long nowMillis() {
        return brokers.nowMillis() - startMillis;
    }

    void trace(String step) {
        trace.accept(step);
    }

    // Nodes.

    /** Starts this many nodes, and waits until the voters are chosen and the cluster can replicate queues. */
    void start(int count, Consumer<ClusteredNode> setUp) throws IOException {
        await("the first node", add(setUp)::hasBegun);
        for (int i = 1; i < count; i++) {
            add(setUp);
        }
        await("a cluster", () -> nodes().stream().allMatch(node -> isReady(node, count)));
    }

    private static boolean isReady(ClusteredNode node, int count) {
        List<MemberState> members = node.cluster().members();
        long learners = members.stream()
                .filter(member -> member.role() == MemberState.Role.LEARNER)
                .count();
        return node.hasBegun()
                && members.size() == count
                && learners == (count + 1) % 2 // The number of voters is odd.
                && node.broker().broker().catalog().cluster().replicates();
    }

    /** Starts one more node, with one to three loops. */
    ClusteredNode add(Consumer<ClusteredNode> setUp) throws IOException {
        return brokers.add(node -> {
            node.loops(1 + random.nextInt(3));
            node.observe(this::observe);
            setUp.accept(node);
        });
    }

    List<ClusteredNode> nodes() {
        return brokers.nodes();
    }

    /** The node with this id; null if it was wiped. */
    ClusteredNode node(NodeId id) {
        for (ClusteredNode node : nodes()) {
            if (node.id().equals(id)) {
                return node;
            }
        }
        return null;
    }

    private ClusteredNode nodeToCheck(NodeId id) {
        ClusteredNode node = node(id);
        return faults.isRestored(node) ? null : node;
    }

    ClusteredNode leader(QueueHistory queue) {
        return node(queue.leader());
    }

    List<ClusteredNode> followers(QueueHistory queue) {
        return nodes().stream()
                .filter(node -> queue.hasReplicaOn(node.id()) && node != leader(queue))
                .toList();
    }

    CompletableFuture<?> ask(ClusteredNode node, Command command) {
        trace(node.name() + " asks " + command.toString().replaceAll("node=[0-9a-f-]+(\\p{XDigit})]", "node=n$1]"));
        CompletableFuture<?> answer = node.broker().broker().commands().administer(List.of(command));
        node.owes(answer);
        return answer;
    }

    /** Runs a command to its end; throws if it is refused. */
    void command(ClusteredNode node, Command command) {
        CompletableFuture<?> answer = ask(node, command);
        await("an answer to " + command, answer::isDone);
        answer.join();
    }

    // Queues.

    /** Declares a durable queue that this node leads, and waits until its replicas are in sync. */
    QueueHistory declare(ClusteredNode node, String name, Map<String, Object> arguments) {
        QueueHistory deadLetters = queues.keySet().stream()
                .filter(other -> other.name.equals(arguments.get("x-dead-letter-routing-key")))
                .findAny()
                .orElse(null);
        QueueHistory queue = new QueueHistory(name, arguments, deadLetters, counts, trace);
        ReplicaInvariants invariants =
                new ReplicaInvariants(queue, queues.get(deadLetters), this::nodeToCheck, faults.damaged, counts);
        command(
                node,
                new Command.DeclareQueue(
                        VHOST,
                        name,
                        true,
                        false,
                        false,
                        FieldTable.of(arguments),
                        node.broker().broker().operator()));
        queue.observe(node.broker().vhost().queue(name));
        queues.put(queue, invariants);
        await(name + " in sync", () -> isSettled(queue));
        return queue;
    }

    private void noteDownNodes(Catalog catalog) {
        catalog.cluster().availability().down().forEach(node -> declaredDownMillis.put(node, nowMillis()));
    }

    private void observe(Catalog catalog) {
        noteDownNodes(catalog);
        VirtualHost vhost = catalog.vhost(VHOST);
        for (QueueHistory queue : queues.keySet()) {
            QueueRecord record = vhost == null ? null : vhost.queue(queue.name);
            try {
                if (record != null) {
                    queue.observe(record);
                }
            } catch (AssertionError e) {
                brokers.invariants().violated(e.getMessage());
            }
        }
    }

    List<QueueHistory> queues() {
        return List.copyOf(queues.keySet());
    }

    /** Whether the queue has all its replicas in sync, no change is under way, and every running node knows that. */
    boolean isSettled(QueueHistory queue) {
        for (ClusteredNode node : nodes()) {
            QueueRecord record = node.hasBegun() ? node.broker().vhost().queue(queue.name) : null;
            if (node.isUp() && (record == null || !isSettled(record, queue.version()))) {
                return false;
            }
        }
        return true;
    }

    private boolean isSettled(QueueRecord record, long version) {
        ReplicaSet set = record.replicas();
        if (set == null) {
            return version < 0;
        }
        return set.version() == version
                && set.successor() == null
                && set.inSync().size() == set.replicas().size()
                && set.replicas().size() >= Math.min(record.targetReplicas(), nodes().size());
    }

    /** The names of the messages that a node has flushed of a queue. */
    Set<String> flushed(QueueHistory queue, ClusteredNode node) {
        return queue.replicas().stream()
                .filter(replica -> replica.node().equals(node.id()))
                .findAny()
                .map(replica -> queues.get(queue).flushed(replica).keySet())
                .orElse(Set.of());
    }

    /** Stops checking a queue whose only replica is lost. */
    void giveUp(QueueHistory queue) {
        queues.remove(queue);
        clients.stream().filter(client -> client.queue == queue).forEach(QueueClient::close);
    }

    // Clients.

    QueueClient connect(ClusteredNode node, QueueHistory queue) {
        List<Loop> loops = node.broker().loops();
        QueueClient client = new QueueClient(this, node, loops.get(random.nextInt(loops.size())), queue);
        clients.add(client);
        return client;
    }

    /** Ends the connections of a node that is about to die, after reading what it has sent. */
    void disconnect(ClusteredNode node) {
        listen();
        clients.stream().filter(client -> client.node == node).forEach(QueueClient::close);
    }

    /** Checks that an outage explains why the broker has nacked a publish, cancelled a consumer or closed a channel. */
    void refused(QueueClient client, String how) {
        if (client.nacked.size() <= 1) {
            trace(client + " gets " + how);
        }
        counts.add("refusals");
        if (!faults.excuseRefusal(client.queue)) {
            throw new AssertionError(client + " gets " + how + ", although its queue has not been down");
        }
    }

    /**
     * Checks that a node has closed a connection because of its isolation only after a cut or a pause, since crashes
     * alone isolate no node.
     */
    void sentAway(QueueClient client) {
        trace(client + " is sent away");
        counts.add("clients of isolated nodes");
        assertThat(faults.maySilenceNodes())
                .as("%s is sent away after a cut or a pause", client)
                .isTrue();
    }

    /** Checks that no other consumer still holds the delivered message or its bucket, unless a fault explains it. */
    void delivered(QueueClient client, QueueClient.Delivery delivery) {
        counts.add(delivery.redelivered() ? "redeliveries" : "first deliveries");
        for (QueueClient other : clients) {
            QueueClient.Delivery held = other.queue == client.queue ? other.holding(delivery.name()) : null;
            if (held != null
                    && (held.wasConfirmed() || client.queue.isElastic)
                    && delivery.name().startsWith(client.queue.name)
                    && (faults.wasCalmSince(client.queue, held.atMillis())
                            || (staysUp(client, held) && staysUp(other, held)))) {
                throw new AssertionError(client + " gets " + delivery + " while " + other + " holds " + held);
            }
        }
    }

    /**
     * Whether a quorum queue must still regard a delivery as held by this client. That is so unless the client's node
     * was declared down after the delivery, or the queue has had a long outage.
     */
    private boolean staysUp(QueueClient client, QueueClient.Delivery since) {
        return client.queue.isQuorum
                && !wasDownSince(client.node, since.atMillis())
                && !faults.excuseRefusal(client.queue);
    }

    /** Whether any running node's catalog has listed a node as down, at this time or later. */
    boolean wasDownSince(ClusteredNode node, long millis) {
        return declaredDownMillis.getOrDefault(node.id(), Long.MIN_VALUE) >= millis;
    }

    // Time.

    /** Advances the time, and checks the disks after each change of a replica set and at the end. */
    void run(long millis) {
        for (long left = millis; left > 0; left -= TICK_MILLIS) {
            tick(Math.min(left, TICK_MILLIS));
        }
        checkDisks();
    }

    /** Sets an action that follows each tick of the clock. */
    void afterEachTick(Runnable action) {
        afterTick = action;
    }

    /** From now on, lets the connections of isolated nodes run their periodic checks, as a transport does each second. */
    void checkIsolation() {
        nextConnectionTickMillis = nowMillis();
    }

    void tick(long millis) {
        if (nowMillis() >= nextConnectionTickMillis) {
            nextConnectionTickMillis = nowMillis() + 1_000;
            clients.stream().filter(QueueClient::isOpen).forEach(QueueClient::tickIfIsolated);
        }
        brokers.run(millis);
        faults.note();
        nodes().stream()
                .filter(ClusteredNode::isUp)
                .forEach(node -> noteDownNodes(node.broker().broker().catalog()));
        listen();
        afterTick.run();
        long versions = versions();
        if (versions != checkedVersions) {
            checkedVersions = versions;
            checkDisks();
        }
    }

    /** A sum that rises with each change of a replica set. */
    long versions() {
        long sum = 0;
        for (QueueHistory queue : queues.keySet()) {
            sum += queue.version();
        }
        return sum;
    }

    private void listen() {
        clients.forEach(QueueClient::listen);
        clients.removeIf(client -> !client.isOpen());
    }

    void checkDisks() {
        queues.values().forEach(ReplicaInvariants::check);
    }

    void await(String what, BooleanSupplier condition) {
        await(what, RECOVERY_MILLIS, condition);
    }

    void await(String what, long millis, BooleanSupplier condition) {
        for (long end = nowMillis() + millis; !condition.getAsBoolean(); tick(TICK_MILLIS)) {
            if (nowMillis() >= end) {
                throw new AssertionError("not within " + millis + " ms: " + what);
            }
        }
        checkDisks();
    }

    // The final checks.

    /**
     * Ends all faults. Then every request must be answered, all replicas must become equal, and no confirmed message
     * may be missing.
     */
    void healAndCheck() throws IOException {
        faults.healAll();
        await("all nodes have started", () -> nodes().stream().allMatch(ClusteredNode::hasBegun));
        for (QueueHistory queue : queues.keySet()) {
            await(queue.name + " has all replicas in sync", () -> isSettled(queue));
        }
        for (QueueClient client : List.copyOf(clients)) {
            await(client + " has all answers", () -> client.isAnswered() || !client.isOpen());
        }
        clients.forEach(QueueClient::close);
        run(1_200); // A new leader reports no consumers while it still waits for resumptions.
        for (QueueHistory queue : queues.keySet()) {
            await(queue.name + " has taken back all deliveries", 10_000, () -> isUnused(queue));
        }
        queues.forEach((queue, invariants) ->
                await("the replicas of " + queue.name + " are equal", 10_000, invariants::areEqual));
        List<QueueHistory> sourcesFirst = new ArrayList<>(queues.keySet());
        sourcesFirst.sort((one, other) -> Boolean.compare(one.deadLetters == null, other.deadLetters == null));
        for (QueueHistory queue : sourcesFirst) {
            drain(queue);
        }
        for (QueueHistory queue : sourcesFirst) {
            assertThat(queue.owed).as("confirmed by %s and lost", queue.name).isEmpty();
        }
    }

    private boolean isUnused(QueueHistory queue) {
        Replica replica = queue.inSync().stream()
                .filter(one -> one.node().equals(queue.leader()))
                .findAny()
                .orElseThrow();
        QueueLeader running = leader(queue).broker().broker().queues().localQueue(replica.storeId());
        return running != null
                && running.figures().unacknowledged() == 0
                && running.figures().consumers() == 0;
    }

    /**
     * Consumes until the replicas are empty, and until one more message that this method publishes has been delivered.
     */
    private void drain(QueueHistory queue) {
        boolean isReachable = queue.isQuorum || faults.wasCalmSince(queue, nowMillis());
        ClusteredNode node = isReachable ? nodes().get(random.nextInt(nodes().size())) : leader(queue);
        QueueClient consumer = connect(node, queue).consume(0);
        QueueClient publisher = connect(node, queue);
        Set<String> seen = new HashSet<>();
        Set<String> last = new HashSet<>();
        Map<String, PublishersOrder> orders = new HashMap<>();
        ReplicaInvariants invariants = queues.get(queue);
        for (long end = nowMillis() + 30_000; last.isEmpty() || !isEmpty(queue) || !publisher.isAnswered(); ) {
            assertThat(nowMillis())
                    .as("the time by which %s is empty", queue.name)
                    .isLessThan(end);
            if (publisher.isAnswered() && last.isEmpty()) {
                publisher.publish(1);
            }
            tick(TICK_MILLIS);
            for (QueueClient.Delivery delivery : consumer.held()) {
                String name = delivery.name();
                if (name.startsWith(queue.name + "-")) {
                    orders.computeIfAbsent(queue.keyOf(name), key -> new PublishersOrder())
                            .expectNext(name);
                    assertThat(invariants.isSafelyDeleted(name))
                            .as("%s is delivered after its deletion was safe", name)
                            .isFalse();
                } else {
                    counts.add("dead letters");
                    queues.keySet().forEach(source -> source.release(name));
                }
                seen.add(name);
                consumer.ack(delivery);
            }
            publisher.confirmed.stream().filter(seen::contains).forEach(last::add);
        }
        consumer.close();
        publisher.close();
    }

    /**
     * Whether no replica has a message on disk, and all transient messages were consumed. The second check is needed
     * for an elastic queue, in which the final message that {@link #drain} publishes may overtake transient ones.
     */
    private boolean isEmpty(QueueHistory queue) {
        return queue.owed.stream().noneMatch(queue::isTransient)
                && nodes().stream().allMatch(node -> flushed(queue, node).isEmpty());
    }

    String describe() {
        StringBuilder text = new StringBuilder("at " + nowMillis() + " ms" + brokers.describe());
        queues.keySet().forEach(queue -> text.append("\n  ").append(queue));
        return text.toString();
    }
}
