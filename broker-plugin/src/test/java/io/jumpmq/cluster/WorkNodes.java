package io.jumpmq.cluster;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.management.api.status.ListedProblem;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The nodes of a {@link KeyedWorkStory}: which of them serve, what their catalogs say, and what they report and drop. */
final class WorkNodes {
    /** As often as a real node reviews its queues. */
    static final int REVIEW_MILLIS = 2_000;

    private final ReplicatedCluster cluster;
    private final WorkLedger jobs;
    private final Map<Broker, Shovels> shovels = new HashMap<>();
    private final Map<DropReason, Long> dropsOfCrashedNodes = new EnumMap<>(DropReason.class);
    private final Map<SimulatedNode, Long> clockErrors = new LinkedHashMap<>();
    private final Set<ClusteredNode> outOfService = new HashSet<>();
    private long correctedClockMillis;
    private ClusteredNode drained;
    private long nextReviewMillis;

    WorkNodes(ReplicatedCluster cluster, WorkLedger jobs) {
        this.jobs = jobs;
        this.cluster = cluster;
    }

    static Broker broker(ClusteredNode node) {
        return node.broker().broker();
    }

    static QueueRecord record(ClusteredNode node, String queue) {
        return node.broker().vhost().queue(queue);
    }

    static List<Retirement> retirements(ClusteredNode node) {
        return node.broker().vhost().retirements().of(RingClient.RING);
    }

    /** Null unless the node runs the leader of this queue. */
    static @Nullable QueueLeader leaderOn(ClusteredNode node, QueueRecord queue) {
        if (queue.replicas() == null) {
            return broker(node).queues().localQueue(queue.id());
        }
        return queue.replicas().replicas().stream()
                .filter(replica -> replica.node().equals(node.id()))
                .findAny()
                .map(replica -> broker(node).queues().localQueue(replica.storeId()))
                .orElse(null);
    }

    Stream<ClusteredNode> running() {
        return cluster.nodes().stream().filter(ClusteredNode::hasBegun);
    }

    Stream<ClusteredNode> serving() {
        return running().filter(node -> node != drained);
    }

    /** The nodes to which a consumer can connect. */
    Stream<ClusteredNode> accepting() {
        return serving().filter(node -> !isOutOfService(node));
    }

    boolean isOutOfService(ClusteredNode node) {
        return outOfService.contains(node);
    }

    boolean allServe() {
        return serving().count() == cluster.nodes().size();
    }

    /** Whether any running node knows of a retirement. */
    boolean hasRetirements() {
        return running().anyMatch(node -> !retirements(node).isEmpty());
    }

    boolean hasRingWaits() {
        return running()
                .anyMatch(node ->
                        !node.broker().vhost().ringWaits().of(RingClient.RING).isEmpty());
    }

    /** Takes a node out of service while its cluster says so, as the watchdog of a real node does. */
    private void checkService(ClusteredNode node) {
        boolean isUnfit = !node.clusterNode().fitness().fault().isEmpty();
        if (!node.isPaused() && (isUnfit ? outOfService.add(node) : outOfService.remove(node))) {
            cluster.trace(node.name() + (isUnfit ? " is out of service" : " is in service again"));
            interruptClients(node);
        }
    }

    private void interruptClients(ClusteredNode node) {
        broker(node).queues().interruptClients(node == drained || isOutOfService(node));
    }

    /** Checks which nodes are in service, and lets the queues update their verdicts and statistics if that is due. */
    void review() {
        running().forEach(this::checkService);
        if (cluster.nowMillis() >= nextReviewMillis) {
            nextReviewMillis = cluster.nowMillis() + REVIEW_MILLIS;
            running().forEach(node -> broker(node).queues().reviewConsumers());
            clockErrors.forEach((node, millis) -> node.setSystemClock(-millis));
            correctedClockMillis += clockErrorMillis();
            clockErrors.clear();
        }
    }

    /** Sets a node's system clock forward until the next review corrects it. */
    void missetClock(ClusteredNode node, long millis) {
        cluster.trace("set the clock of " + node.name() + " forward by " + millis + " ms");
        clockErrors.merge(node.broker(), millis, Long::sum);
        node.broker().setSystemClock(millis);
    }

    private long clockErrorMillis() {
        return clockErrors.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Begins to add up the errors of the clocks: those that last now, and all later ones. */
    LongSupplier watchClockErrors() {
        long before = correctedClockMillis;
        return () -> correctedClockMillis - before + clockErrorMillis();
    }

    private boolean hasLaterLeader(QueueRecord queue) {
        return running()
                .flatMap(node -> Stream.ofNullable(record(node, queue.name())))
                .anyMatch(other -> other.id() == queue.id() && leaderEpoch(other) > leaderEpoch(queue));
    }

    static long leaderEpoch(QueueRecord queue) {
        return queue.replicas() == null ? 0 : queue.replicas().epoch();
    }

    /** The problems that the running nodes report for the queues that they lead, unless another knows of a later leader. */
    List<ListedProblem> problems() {
        List<ListedProblem> problems = new ArrayList<>();
        running().forEach(node -> {
            VirtualHost vhost = node.broker().vhost();
            vhost.ordinaryQueues().forEach(queue -> {
                QueueLeader leader =
                        broker(node).queues().localQueue(queue.site().id());
                if (leader != null && !hasLaterLeader(queue)) {
                    problems.addAll(
                            ListedProblem.of(vhost, queue, leader, node.broker().nowMillis()));
                }
            });
        });

        return problems;
    }

    /** Starts the shovels of the nodes that have started since the last call. */
    void startShovels() {
        running().forEach(this::shovels);
    }

    Shovels shovels(ClusteredNode node) {
        return shovels.computeIfAbsent(broker(node), broker -> {
            Shovels started = Shovels.attach(
                    broker,
                    new Shovels.Wiring(
                            node.broker().authenticator(),
                            (request, owner) -> {
                                throw new AssertionError("a local shovel connects");
                            },
                            BasicFormat.INSTANCE,
                            () -> "cluster",
                            (shovel, status) -> {
                                cluster.trace(node.name() + ": " + shovel + " " + status);
                                jobs.workerStarted(shovel.name());
                            }));
            started.startAfter(CompletableFuture.completedFuture(null));
            return started;
        });
    }

    /** Submits a command without waiting. It may be lost or refused. */
    void ask(ClusteredNode node, Command command) {
        var unused = cluster.ask(node, command);
    }

    /** Submits a command without waiting, and runs an action if the cluster accepts it. */
    void ask(ClusteredNode node, Command command, Runnable accepted) {
        var unused = cluster.ask(node, command).thenRun(accepted);
    }

    /** Repeats a command until the cluster has recovered enough to accept it. */
    void insist(ClusteredNode node, Command command) {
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

    void crash(ClusteredNode node) {
        for (DropReason reason : DropReason.values()) {
            dropsOfCrashedNodes.merge(reason, drops(node, reason), Long::sum);
        }
        drained = node == drained ? null : drained;
        outOfService.remove(node);
        shovels.remove(broker(node));
        cluster.faults.crash(node);
    }

    /** Puts a node into maintenance mode, and returns true, unless another one is. */
    boolean drain(ClusteredNode node) {
        if (drained != null) {
            return false;
        }
        cluster.trace("drain " + node.name());
        setDrained(node, true);
        return true;
    }

    /** Ends all faults, and the maintenance mode. */
    void heal() throws IOException {
        cluster.faults.healExcept(List.of());
        if (drained != null) {
            cluster.trace("revive " + drained.name());
            setDrained(drained, false);
        }
    }

    private void setDrained(ClusteredNode node, boolean on) {
        drained = on ? node : null;
        node.drain(on);
        interruptClients(node);
        shovels(node).setPaused(on);
    }

    /** How many messages all nodes have ever dropped for these reasons. */
    long drops(List<DropReason> reasons) {
        long total = 0;
        for (DropReason reason : reasons) {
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
}
