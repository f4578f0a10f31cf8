package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Story;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A seeded simulation of an ordered ring on three whole brokers. Its weights change while clients of all nodes publish,
 * consume and requeue, keys are delayed and paused, and nodes crash, lag and are partitioned. Two invariants hold:
 *
 * <ul>
 * <li>Every confirmed message is first processed after all earlier ones of its channel and key, and no ring wait remains.
 * <li>While queues wait for one whose consumers process nothing, the keys that have not moved are processed at once.
 * </ul>
 */
final class OrderedRingStory extends Story {
    private static final List<String> QUEUES = List.of("a", "b", "c", "d");
    private static final int STEPS = 60;
    private static final int KEYS = 3;
    private static final int MAX_UNANSWERED = 12;
    private static final int MAX_BACKLOG = 60;

    private static final int PROBES = 24;

    /** A key that has not moved is processed within this time, which is far below that of a timeout. */
    private static final long PROBE_MILLIS = 5_000;

    /** What the application has declared. */
    private enum Declared {
        /** The ring has no argument, and each queue is elastic or has a single active consumer. */
        QUEUES,
        /**
         * Neither the ring nor a queue has any argument. Each queue has one consumer, and no node fails, because the queue could
         * not tell a consumer's successor from a competitor.
         */
        NOTHING,
        /** As {@link #QUEUES}, with {@code x-ordered} and no timeout. */
        RING_AND_QUEUES
    }

    private final Declared declared;
    private final ReplicatedCluster cluster;
    private final List<RingClient> allPublishers = new ArrayList<>();
    private final Map<ClusteredNode, RingClient> publishers = new LinkedHashMap<>();
    private final Map<String, NodeId> leaders = new HashMap<>();
    private final Map<RingClient, String> consumers = new LinkedHashMap<>();

    /** The order in which the messages were first processed, by body. A body is the key, a space and a number. */
    private final Map<String, Integer> processed = new HashMap<>();

    /** The queue whose consumers process nothing. */
    private String slowQueue = "";

    private int connections;
    private int published;

    OrderedRingStory(long seed) {
        super(seed);
        declared = Declared.values()[Math.floorMod(seed - 1, Declared.values().length)];
        cluster = new ReplicatedCluster(random.split(), ledger, counts, this::trace);
    }

    @Override
    protected void run() throws IOException {
        declare();
        int probeStep = random.nextInt(STEPS);
        for (int i = 0; i < STEPS; i++) {
            if (i == probeStep) {
                probeKeysThatStay();
                if (declared != Declared.NOTHING) {
                    // Few random pauses and crashes meet a ring wait.
                    QUEUES.forEach(queue -> act(queue, Action.PAUSE));
                    crash(pick(cluster.nodes()));
                }
            }
            step(pick(cluster.nodes()), pick(cluster.nodes()));
            for (int ticks = random.nextInt(oneIn(10) ? 150 : 10); ticks > 0; ticks--) {
                publish();
                consume();
                cluster.tick(oneIn(3) ? 1 : ReplicatedCluster.TICK_MILLIS);
            }
            cluster.brokers.runPartly(random.nextInt(40));
        }
        finishAll();
        allPublishers.forEach(this::checkOrder);
        assertThat(cluster.nodes().get(0).broker().vhost().ringWaits().lostOrders(RingClient.RING))
                .isEmpty();
    }

    private void finishAll() throws IOException {
        cluster.faults.healAll();
        slowQueue = "";
        cluster.await("all messages are processed, and all gates are open", () -> {
            consume();
            QUEUES.forEach(queue -> act(queue, Action.RESUME));
            return isFinished() && consumers.size() == QUEUES.size() * consumersPerQueue();
        });
    }

    private int consumersPerQueue() {
        return declared == Declared.NOTHING ? 1 : 2;
    }

    /** Makes all other queues gain keys from one with a backlog, and leaves that one slow for the next steps. */
    private void probeKeysThatStay() throws IOException {
        finishAll();
        ClusteredNode node = pick(cluster.nodes());
        cluster.command(node, RingCatalogCommands.setWeights(QUEUES, queue -> 2));
        finishAll();
        slowQueue = pick(QUEUES);
        RingClient prober = new RingClient(node.broker(), ++connections);
        allPublishers.add(prober);
        Map<String, String> before = publishProbes(prober, node);
        cluster.command(node, RingCatalogCommands.setWeights(QUEUES, queue -> queue.equals(slowQueue) ? 2 : 4));
        Map<String, String> after = publishProbes(prober, node);
        pick(cluster.nodes()).broker().pageOut();

        List<String> staying = prober.confirmed.tailMap((long) PROBES, false).values().stream()
                .filter(message -> before.get(keyOf(message)).equals(after.get(keyOf(message))))
                .filter(message -> !after.get(keyOf(message)).equals(slowQueue))
                .toList();
        cluster.await("the keys that have not moved are processed", PROBE_MILLIS, () -> {
            consume();
            return processed.keySet().containsAll(staying);
        });
        VirtualHost vhost = node.broker().vhost();
        staying.stream()
                .map(message -> vhost.queue(after.get(keyOf(message))))
                .filter(queue -> !vhost.ringWaits().awaitedBy(queue.id()).isEmpty())
                .forEach(queue -> counts.add("keys that stayed during a wait"));
    }

    /** Publishes a message for each of the same keys, and returns the queues of those. */
    private Map<String, String> publishProbes(RingClient prober, ClusteredNode node) {
        ConsistentHashRouter ring = Rings.require(node.broker().vhost(), RingClient.RING);
        Map<String, String> queues = new HashMap<>();
        for (int number = 0; number < PROBES; number++) {
            String key = "p" + number;
            prober.publish(key, key + " " + ++published);
            queues.put(
                    key, ring.destinationOf(ring.hash(key.getBytes(UTF_8)), 0).name());
        }
        cluster.await("the probes are answered", () -> {
            consume();
            prober.listen();
            return prober.unanswered() == 0;
        });
        return queues;
    }

    private static String keyOf(String message) {
        return message.substring(0, message.indexOf(' '));
    }

    private void declare() throws IOException {
        cluster.start(3, node -> {});
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(pick(List.of(0, 5, 30)), 0, 0));
        ClusteredNode first = cluster.nodes().get(0);
        counts.add("runs that declare " + declared);
        cluster.command(
                first,
                declared == Declared.RING_AND_QUEUES
                        ? RingCatalogCommands.declareRing(first.broker(), 0)
                        : RingCatalogCommands.declareRing(first.broker(), Map.of()));
        for (String queue : QUEUES) {
            Map<String, Object> arguments = new HashMap<>();
            arguments.put(oneIn(2) ? "x-elastic" : "x-single-active-consumer", true);
            arguments.putAll(oneIn(3) ? Map.of() : Map.of("x-queue-type", "quorum", "x-delivery-limit", -1));
            if (arguments.containsKey("x-elastic") && oneIn(2)) {
                arguments.putAll(
                        Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 50, "x-delayed-retry-max", 400));
            }
            ClusteredNode home = pick(cluster.nodes());
            cluster.command(
                    home,
                    RingCatalogCommands.declareQueue(
                            home.broker(), queue, declared == Declared.NOTHING ? Map.of() : arguments));
        }
        cluster.command(first, RingCatalogCommands.setWeights(QUEUES, queue -> 1));
        finishAll();
    }

    private void step(ClusteredNode node, ClusteredNode other) throws IOException {
        if (!node.hasBegun() || oneIn(8)) {
            cluster.faults.healExcept(List.of());
            return;
        }
        countNewLeaders(node);
        switch (random.nextInt(declared == Declared.NOTHING ? 4 : 0, 28)) {
            case 0 -> crash(node);
            case 1 -> cluster.faults.isolate(node);
            case 2 -> cluster.faults.cut(node, other);
            case 3 -> cluster.faults.breakLanes(node, other);
            case 4 -> ask(node, new Command.TransferLead(VHOST, pick(QUEUES), other.id()));
            case 5 -> ask(node, new Command.MoveQueue(VHOST, pick(QUEUES), other.id()));
            case 6 -> node.broker().pageOut();
            case 7 -> node.broker().stallDisk(random.nextInt(300));
            case 8, 9 ->
                cluster.faults.stall(node, node.broker().broker().commands().loop(), random.nextInt(600));
            case 10, 11 -> cluster.faults.stall(node, pick(node.broker().loops()), random.nextInt(300));
            case 12, 13, 14 -> slowQueue = pick(QUEUES);
            case 15, 16 -> act(pick(QUEUES), Action.PAUSE);
            case 17, 18 -> QUEUES.forEach(queue -> act(queue, Action.RESUME));
            default -> {
                for (int i = random.nextInt(2); i >= 0; i--) {
                    changeRing(node);
                }
            }
        }
    }

    private void countNewLeaders(ClusteredNode node) {
        for (QueueRecord queue : node.broker().vhost().queues()) {
            NodeId before = leaders.put(queue.name(), queue.leaderNode().node());
            if (before != null
                    && !before.equals(queue.leaderNode().node())
                    && !node.broker().vhost().ringWaits().awaitedBy(queue.id()).isEmpty()) {
                counts.add("new leaders behind a gate");
            }
        }
    }

    /** Pauses or resumes a random key of a queue, on each node that believes that it leads the queue. */
    private void act(String name, Action action) {
        byte[] key = ("k" + random.nextInt(KEYS)).getBytes(UTF_8);
        for (ClusteredNode node : cluster.nodes()) {
            QueueRecord queue = node.hasBegun() ? node.broker().vhost().queue(name) : null;
            QueueLeader leader = queue == null
                    ? null
                    : node.broker().broker().queues().localQueue(queue.site().id());
            if (leader != null && queue.isElastic()) {
                Loop loop = node.broker().loops().get(0);
                counts.add(action == Action.PAUSE ? "pauses" : "resumptions");
                loop.submit(
                        keys -> keys.act(loop, action, key, KeyOperations.ANY_POSITION, reply -> {}), leader.keys());
            }
        }
    }

    private void crash(ClusteredNode node) {
        clients().filter(client -> client.node == node.broker()).forEach(RingClient::close);
        cluster.faults.crash(node);
    }

    private void changeRing(ClusteredNode node) {
        String kept = pick(QUEUES);
        counts.add("ring changes");
        ask(
                node,
                oneIn(2)
                        ? RingCatalogCommands.moveTo(QUEUES, kept)
                        : RingCatalogCommands.setWeights(
                                QUEUES, queue -> random.nextInt(queue.equals(kept) ? 1 : 0, 3)));
    }

    private void ask(ClusteredNode node, Command command) {
        var unused = cluster.ask(node, command);
    }

    private Stream<RingClient> clients() {
        return Stream.concat(publishers.values().stream(), consumers.keySet().stream());
    }

    private void publish() {
        for (ClusteredNode node : cluster.nodes()) {
            RingClient publisher = publishers.get(node);
            if (publisher == null && node.hasBegun()) {
                publishers.put(node, new RingClient(node.broker(), ++connections));
                allPublishers.add(publishers.get(node));
            } else if (publisher != null
                    && publisher.unanswered() < MAX_UNANSWERED
                    && oneIn(published - processed.size() < MAX_BACKLOG ? 3 : 15)) {
                String key = "k" + random.nextInt(KEYS);
                publisher.publish(key, key + " " + ++published);
            }
        }
    }

    /**
     * Keeps its consumers on each queue, and lets each settle a delivery. Their prefetch is 1, so that a requeue
     * reorders nothing.
     */
    private void consume() {
        clients().filter(RingClient::isOpen).forEach(RingClient::listen);
        publishers.values().removeIf(client -> !client.isOpen());
        consumers.keySet().removeIf(client -> !client.isOpen());
        String wanted = pick(QUEUES);
        ClusteredNode node = pick(cluster.nodes());
        if (node.hasBegun() && Collections.frequency(consumers.values(), wanted) < consumersPerQueue()) {
            consumers.put(new RingClient(node.broker(), ++connections).consume(wanted, 1), wanted);
        }
        consumers.forEach((consumer, queue) -> {
            if (consumer.held().isEmpty() || queue.equals(slowQueue)) {
                return;
            } else if (oneIn(8)) {
                counts.add("requeues");
                consumer.requeue();
            } else {
                String message = consumer.ack();
                cluster.trace(queue + " processes " + message);
                processed.putIfAbsent(message, processed.size());
            }
        });
    }

    private boolean isFinished() {
        return publishers.values().stream().allMatch(publisher -> publisher.unanswered() == 0)
                && unprocessed().findAny().isEmpty()
                && cluster.nodes().stream()
                        .allMatch(node -> node.hasBegun()
                                && node.broker().vhost().ringWaits().all().isEmpty());
    }

    private Stream<String> unprocessed() {
        return allPublishers.stream()
                .flatMap(publisher -> publisher.confirmed.values().stream())
                .filter(message -> !processed.containsKey(message));
    }

    private void checkOrder(RingClient publisher) {
        Map<String, String> lastByKey = new HashMap<>();
        for (String message : publisher.confirmed.values()) {
            counts.add("confirms");
            String earlier = lastByKey.put(keyOf(message), message);
            assertThat(processed.getOrDefault(earlier, -1))
                    .as("%s has overtaken %s", message, earlier)
                    .isLessThan(processed.get(message));
        }
    }

    @Override
    protected String describe() {
        return cluster.describe() + "\nunprocessed: " + unprocessed().limit(10).toList() + "\nfirst drains: "
                + cluster.nodes().stream()
                        .filter(ClusteredNode::hasBegun)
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
