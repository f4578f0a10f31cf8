package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.ShovelWorkers;
import io.jumpmq.broker.ShovelWorkers.State;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.cluster.WorkLedger.Fate;
import io.jumpmq.cluster.WorkLedger.Job;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Story;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * A seeded simulation of two shovels in a row, on three whole brokers. Publishers feed a ring; the first shovel reads
 * from that ring, or from its only queue. Operators restart and redefine shovels, move leaders and drain nodes. With
 * most seeds, nodes also crash, stall and are partitioned, and some runs end with a node permanently down.
 *
 * <p>In the end each shovel must run on exactly one node, and every confirmed message must have arrived. Without
 * failures, each must have arrived once and in order.
 */
final class ShovelStory extends Story {
    private static final List<String> QUEUES = List.of("in", "between", "out");
    private static final List<String> SOURCES = QUEUES.subList(0, 2);
    private static final int STEPS = 30;

    private final ReplicatedCluster cluster;
    private final WorkLedger jobs;
    private final List<WorkClient> clients = new ArrayList<>();
    private final Map<Broker, Shovels> workers = new HashMap<>();
    private final boolean hasFailures = !oneIn(3);
    private final boolean hasExchangeSource = oneIn(3);
    private ClusteredNode drained;
    private int connections;

    ShovelStory(long seed) {
        super(seed);
        cluster = new ReplicatedCluster(random.split(), ledger, counts, this::trace);
        jobs = new WorkLedger(counts, cluster::trace);
    }

    @Override
    protected void run() throws IOException {
        declare();
        for (int i = 0; i < STEPS; i++) {
            step(pick(cluster.nodes()), pick(cluster.nodes()), pick(SOURCES));
            for (int ticks = random.nextInt(oneIn(4) ? 250 : 12); ticks > 0; ticks--) {
                publish();
                work();
                cluster.tick(oneIn(3) ? 1 : ReplicatedCluster.TICK_MILLIS);
            }
            publish();
            cluster.brokers.runPartly(random.nextInt(200));
        }
        heal();
        await("the shovels run", this::eachRunsOnce);
        if (hasFailures && oneIn(2)) {
            counts.add("nodes dead for good");
            crashWorker(pick(SOURCES));
        }
        await("the shovels run again", this::eachRunsOnce);
        long confirms = counts.of("confirms");
        await("more messages are confirmed", () -> {
            publish();
            return counts.of("confirms") > confirms + 10;
        });
        await("every confirmed message arrives", () -> jobs.missing().isEmpty() && eachRunsOnce());
        if (!hasFailures) {
            jobs.checkOrder();
        }
    }

    private void declare() throws IOException {
        cluster.start(3, node -> {});
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(pick(List.of(0, 5, 30)), 0, 0));
        ClusteredNode first = cluster.nodes().get(0);
        cluster.command(first, RingCommands.declareRing(first.broker(), 0));
        for (String queue : QUEUES) {
            Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", "quorum", "x-delivery-limit", -1));
            if (!queue.equals("in") && oneIn(3)) {
                arguments.putAll(Map.of("x-max-length", 3, "x-overflow", "reject-publish"));
            }
            ClusteredNode home = pick(cluster.nodes());
            cluster.command(home, RingCommands.declareQueue(home.broker(), queue, arguments));
        }
        if (hasExchangeSource) {
            counts.add("exchange sources");
        } else {
            cluster.command(first, RingCommands.setWeights(List.of("in"), queue -> 1));
        }
        SOURCES.forEach(source -> cluster.command(first, definition(source)));
        await("the shovels have started", this::eachRunsOnce);
    }

    private Command definition(String source) {
        Map<String, Object> keys = new HashMap<>(Map.of("src-uri", "amqp://", "dest-uri", "amqp://"));
        keys.put("src-prefetch-count", pick(List.of(5, 50, 1_000)));
        keys.put("dest-queue", QUEUES.get(QUEUES.indexOf(source) + 1));
        keys.put("reconnect-delay", 1);
        keys.putAll(
                hasExchangeSource && source.equals("in")
                        ? Map.of("src-exchange", RingClient.RING, "src-exchange-key", "1")
                        : Map.of("src-queue", source));
        return new Command.SetShovel(new Shovel(VHOST, source, "guest", FieldTable.of(new TreeMap<>(keys))));
    }

    private void step(ClusteredNode node, ClusteredNode other, String shovel) throws IOException {
        if (!node.hasBegun() || node.isPaused() || oneIn(5)) {
            heal();
        } else if (hasFailures && oneIn(3)) {
            switch (random.nextInt(5)) {
                case 0 -> crash(node);
                case 1 -> crashWorker(shovel);
                case 2 -> cluster.faults.isolate(node);
                case 3 -> cluster.faults.breakLanes(node, other);
                default -> cluster.faults.stall(node, random.nextInt(8_000));
            }
        } else {
            switch (random.nextInt(4)) {
                case 0 -> ask(node, new Command.TransferLead(VHOST, pick(QUEUES), other.id()));
                case 1 -> ask(node, definition(shovel));
                case 2 -> nodesOf(shovel).forEach(runner -> restart(runner, shovel));
                default -> drain(node);
            }
        }
    }

    private void ask(ClusteredNode node, Command command) {
        var unused = cluster.ask(node, command);
    }

    private void restart(ClusteredNode node, String name) {
        cluster.trace("restart shovel " + name);
        counts.add("restarts");
        shovels(node).restart(node.broker().vhost().shovel(name));
    }

    /** Crashes a shovel's node, if possible while it has messages in flight. */
    private void crashWorker(String shovel) {
        for (int i = 0; i < 200 && nodesOf(shovel).stream().noneMatch(node -> isBusy(node, shovel)); i++) {
            publish();
            work();
            cluster.tick(1);
        }
        nodesOf(shovel).stream().findFirst().ifPresent(node -> {
            counts.add(isBusy(node, shovel) ? "crashes of busy workers" : "crashes of idle workers");
            crash(node);
        });
    }

    private boolean isBusy(ClusteredNode node, String shovel) {
        return status(node, shovel).pending() > 0;
    }

    private void crash(ClusteredNode node) {
        clients.stream().filter(client -> client.node == node).forEach(WorkClient::hangUp);
        drained = node == drained ? null : drained;
        cluster.faults.crash(node);
    }

    private void drain(ClusteredNode node) {
        if (drained == null) {
            counts.add("drains");
            cluster.trace("drain " + node.name());
            drained = node;
            node.drain(true);
            shovels(node).setPaused(true);
        }
    }

    private void heal() throws IOException {
        cluster.faults.healExcept(List.of());
        if (drained != null) {
            cluster.trace("revive " + drained.name());
            drained.drain(false);
            shovels(drained).setPaused(false);
            drained = null;
        }
    }

    /** A node's shovels, which are started at the first call after the node has started. */
    private Shovels shovels(ClusteredNode node) {
        return workers.computeIfAbsent(node.broker().broker(), broker -> {
            Shovels started = Shovels.attach(
                    broker,
                    new Shovels.Wiring(
                            node.broker().authenticator(),
                            (request, owner) -> {
                                throw new AssertionError("a local shovel connects");
                            },
                            BasicFormat.INSTANCE,
                            () -> "cluster",
                            (shovel, status) -> cluster.trace(node.name() + ": " + shovel + " " + status)));
            started.startAfter(CompletableFuture.completedFuture(null));
            return started;
        });
    }

    private ShovelWorkers.Status status(ClusteredNode node, String name) {
        Shovel shovel = node.broker().vhost().shovel(name);
        return shovel == null ? null : shovels(node).status(shovel);
    }

    private List<ClusteredNode> nodesOf(String shovel) {
        return running().stream().filter(node -> status(node, shovel) != null).toList();
    }

    private boolean eachRunsOnce() {
        return SOURCES.stream()
                .allMatch(name -> nodesOf(name).stream()
                        .map(node -> status(node, name).state())
                        .toList()
                        .equals(List.of(State.RUNNING)));
    }

    private List<ClusteredNode> running() {
        return cluster.nodes().stream().filter(ClusteredNode::hasBegun).toList();
    }

    private void publish() {
        for (ClusteredNode node : running()) {
            WorkClient publisher = clients.stream()
                    .filter(client -> client.node == node && client.queue().isEmpty() && client.isOpen())
                    .findAny()
                    .orElseGet(() -> connect(node));
            if (publisher.unanswered() < 8 && oneIn(6)) {
                Job job = jobs.create("k", Fate.HEALTHY);
                if (hasFailures) {
                    jobs.moved(job.name); // The message may arrive twice.
                }
                publisher.publish(job);
            }
        }
    }

    private WorkClient connect(ClusteredNode node) {
        WorkClient client = new WorkClient(node, ++connections, jobs);
        clients.add(client);
        return client;
    }

    /** Keeps one consumer on the last queue, and lets it acknowledge its deliveries. */
    private void work() {
        running().forEach(this::shovels);
        clients.forEach(WorkClient::listen);
        clients.removeIf(client -> !client.isOpen());
        if (!running().isEmpty()
                && clients.stream().allMatch(client -> client.queue().isEmpty())) {
            connect(pick(running())).consume("out", 50);
        }
        for (WorkClient consumer : clients) {
            for (Job job = consumer.next(); job != null; job = consumer.next()) {
                if (jobs.isProcessed(job)) {
                    assertThat(hasFailures)
                            .as("%s arrives twice without a failure", job)
                            .isTrue();
                    counts.add("repeats");
                }
                jobs.processed(job);
                consumer.ack();
            }
        }
    }

    private void await(String what, BooleanSupplier condition) {
        cluster.await(what, () -> {
            work();
            return condition.getAsBoolean();
        });
    }

    @Override
    protected String describe() {
        return cluster.describe() + "\nmissing: "
                + jobs.missing().stream().limit(10).toList() + "\n"
                + running().stream()
                        .flatMap(node ->
                                SOURCES.stream().map(name -> node.name() + " " + name + " " + status(node, name)))
                        .toList();
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }
}
