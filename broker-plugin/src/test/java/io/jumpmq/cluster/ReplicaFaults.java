package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.store.format.DamagedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Injects faults into a {@link ReplicatedCluster}. It records when they happened, because some guarantees are checked
 * only during <i>calm</i> periods, without a recent fault. For a quorum queue, the crash of a single node still counts
 * as calm.
 */
final class ReplicaFaults {
    /** How long links, elections and backoff may need after a fault has ended. */
    private static final long AFTERMATH_MILLIS = 8_000;

    /** Clients wait this long for a quorum queue's leader. */
    private static final long FAILOVER_TIMEOUT_MILLIS = 30_000;

    /** After this long, a real node notices that its disk does not respond. */
    private static final long WATCHDOG_MILLIS = 10_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private record Cut(ClusteredNode from, ClusteredNode to) {}

    private record Stall(ClusteredNode node, long endMillis, Runnable end) {}

    /** The messages whose records were damaged, by node. */
    final Map<NodeId, Set<String>> damaged = new HashMap<>();

    private final ReplicatedCluster cluster;
    private final EventCounts counts;
    private final Set<Cut> cuts = new LinkedHashSet<>();
    private final Set<ClusteredNode> badDisks = new HashSet<>();
    private final Set<ClusteredNode> restored = new HashSet<>();
    private final Map<ClusteredNode, Long> stalledDisks = new HashMap<>();
    private final Set<ClusteredNode> hung = new HashSet<>();
    private final List<Stall> stalls = new ArrayList<>();
    private final List<NodeId> wiped = new ArrayList<>();
    private long firstFaultMillis = NEVER;
    private long lastCrashMillis = NEVER;
    private long lastSilenceMillis = NEVER;
    private long lastTroubleMillis = NEVER;

    ReplicaFaults(ReplicatedCluster cluster, EventCounts counts) {
        this.cluster = cluster;
        this.counts = counts;
    }

    private void happen(String event, String step) {
        counts.add(event);
        cluster.trace(step);
        if (firstFaultMillis == NEVER) {
            firstFaultMillis = cluster.nowMillis();
        }
    }

    private void trouble(String event, String step) {
        happen(event, step);
        lastTroubleMillis = cluster.nowMillis();
    }

    /**
     * Brings the faults up to date with the clock. It ends the stalls that are over, reports long disk stalls to their
     * nodes, and notes whether any fault still lasts.
     */
    void note() {
        stalledDisks.forEach((node, since) -> node.clusterNode()
                .setStall(cluster.nowMillis() - since >= WATCHDOG_MILLIS ? "its disk does not respond" : ""));
        hung.forEach(node -> node.clusterNode().setStall("its event loop has made no progress"));
        restored.removeIf(ClusteredNode::hasBegun);

        endStalls(stall -> stall.endMillis <= cluster.nowMillis());
        boolean lasts = !cuts.isEmpty() || !stalls.isEmpty() || !badDisks.isEmpty();
        int down = wiped.size();
        for (ClusteredNode node : cluster.nodes()) {
            lasts |= node.isPaused();
            down += node.hasBegun() ? 0 : 1;
        }
        if (firstFaultMillis != NEVER) {
            lastSilenceMillis = lasts ? cluster.nowMillis() : lastSilenceMillis;
            lastCrashMillis = down > 0 ? cluster.nowMillis() : lastCrashMillis;
            lastTroubleMillis = lasts || down > 1 ? cluster.nowMillis() : lastTroubleMillis;
        }
    }

    /** Whether no fault has lasted recently, apart from a single node that is down. */
    boolean isCalm() {
        return lastTroubleMillis + AFTERMATH_MILLIS < cluster.nowMillis();
    }

    /** Whether a fault other than a crash has lasted recently, so that a running node may have sent no heartbeats. */
    boolean maySilenceNodes() {
        return lastSilenceMillis + AFTERMATH_MILLIS >= cluster.nowMillis();
    }

    boolean wasCalmSince(QueueHistory queue, long millis) {
        long last = queue.isQuorum ? lastTroubleMillis : Math.max(lastTroubleMillis, lastCrashMillis);
        return last + AFTERMATH_MILLIS < millis;
    }

    /**
     * Whether faults may have kept the queue down for as long as its clients wait for a leader, so that the broker may
     * refuse a client.
     */
    boolean excuseRefusal(QueueHistory queue) {
        long waited = queue.isQuorum ? FAILOVER_TIMEOUT_MILLIS : 0;
        return firstFaultMillis != NEVER
                && cluster.nowMillis() - firstFaultMillis >= waited
                && !wasCalmSince(queue, cluster.nowMillis());
    }

    // Processes.

    /** Simulates a killed process or a power loss. */
    void crash(ClusteredNode node) {
        if (cluster.nowMillis() - lastCrashMillis < AFTERMATH_MILLIS / 2) {
            lastTroubleMillis = cluster.nowMillis();
        }
        happen("crashes", "crash " + node.name());
        lastCrashMillis = cluster.nowMillis();
        stalls.removeIf(stall -> stall.node == node);
        cluster.disconnect(node);
        cluster.queues().forEach(queue -> queue.crashed(node.id()));
        badDisks.remove(node);
        stalledDisks.remove(node);
        hung.remove(node);
        node.crash();
    }

    /** Starts a node, after a repair if its store refuses to open. */
    void start(ClusteredNode node) throws IOException {
        cluster.trace("start " + node.name());
        try {
            cluster.brokers.start(node);
        } catch (DamagedException e) {
            if (!damaged.containsKey(node.id())) {
                throw e;
            }
            repair(node);
            cluster.brokers.start(node);
        }
    }

    void pause(ClusteredNode node) {
        trouble("pauses", "pause " + node.name());
        node.pause(true);
    }

    void resume(ClusteredNode node) {
        cluster.trace("resume " + node.name());
        node.pause(false);
    }

    /** Pauses a process for a time, as a garbage collection or a starved machine does. */
    void stall(ClusteredNode node, long millis) {
        trouble("stalls", "stall " + node.name() + " for " + millis + " ms");
        node.pause(true);
        stalls.add(new Stall(node, cluster.nowMillis() + millis, () -> resume(node)));
    }

    /** Pauses one event loop for a time. The node's heartbeats continue. */
    void stall(ClusteredNode node, Loop loop, long millis) {
        trouble("stalls", "stall loop " + loop.index() + " of " + node.name() + " for " + millis + " ms");
        node.broker().pause(loop, true);
        stalls.add(new Stall(
                node, cluster.nowMillis() + millis, () -> node.broker().pause(loop, node.isPaused())));
    }

    /**
     * Pauses one event loop for longer than a real node's watchdog allows. The node then reports the stall to its cluster,
     * until the loop runs again.
     */
    void hang(ClusteredNode node, Loop loop, long millis) {
        stall(node, loop, WATCHDOG_MILLIS + millis);
        trouble("hung loops", "hang " + node.name());
        stalls.add(new Stall(node, cluster.nowMillis() + WATCHDOG_MILLIS, () -> hung.add(node)));
        stalls.add(new Stall(node, cluster.nowMillis() + WATCHDOG_MILLIS + millis, () -> {
            hung.remove(node);
            node.clusterNode().setStall("");
        }));
    }

    private void endStalls(Predicate<Stall> which) {
        stalls.stream().filter(which).forEach(stall -> stall.end.run());
        stalls.removeIf(which);
    }

    // The network.

    void cut(ClusteredNode from, ClusteredNode to) {
        if (from != to && cuts.add(new Cut(from, to))) {
            trouble("cuts", "cut " + from.name() + " -> " + to.name());
            cluster.brokers.network().cut(from.place(), to.place());
        }
    }

    void isolate(ClusteredNode node) {
        for (ClusteredNode other : cluster.nodes()) {
            cut(node, other);
            cut(other, node);
        }
    }

    void healNetwork() {
        healNetworkExcept(List.of());
    }

    private void healNetworkExcept(List<ClusteredNode> faulty) {
        for (Cut cut : List.copyOf(cuts)) {
            if (!faulty.contains(cut.from) && !faulty.contains(cut.to)) {
                cluster.trace("heal " + cut.from.name() + " -> " + cut.to.name());
                cluster.brokers.network().heal(cut.from.place(), cut.to.place());
                cuts.remove(cut);
            }
        }
    }

    void breakLanes(ClusteredNode one, ClusteredNode other) {
        trouble("broken lanes", "break the lanes between " + one.name() + " and " + other.name());
        cluster.brokers.links().reset(one.place(), other.place());
    }

    // Disks.

    /** Stops the node's store from writing until {@link #healDisk}. */
    void stallDisk(ClusteredNode node) {
        trouble("stalled disks", "stall the disk of " + node.name());
        badDisks.add(node);
        stalledDisks.putIfAbsent(node, cluster.nowMillis());
        node.broker().stallDisk(Integer.MAX_VALUE);
    }

    /**
     * Like {@link #stallDisk}, but the catalog's loop hangs too, as in a flush. The other event loops still serve
     * clients.
     */
    void freezeDisk(ClusteredNode node) {
        stallDisk(node);
        trouble("frozen disks", "freeze the disk of " + node.name());
        node.broker().pause(node.broker().broker().commands().loop(), true);
    }

    void fillDisk(ClusteredNode node) {
        trouble("full disks", "fill the disk of " + node.name());
        counts.add("full disks beside a dead node", cluster.nodes().stream().allMatch(ClusteredNode::isUp) ? 0 : 1);
        badDisks.add(node);
        node.broker().paceDisk(true);
        node.disks().fillMessageDisk(true);
        node.clusterNode().controller().measureDisk(() -> -1);
    }

    void healDisk(ClusteredNode node) {
        if (badDisks.remove(node)) {
            cluster.trace("heal the disk of " + node.name());
            stalledDisks.remove(node);
            node.clusterNode().setStall("");
            node.broker().stallDisk(0);
            node.broker().pause(node.broker().broker().commands().loop(), node.isPaused());
            node.broker().paceDisk(false);
            node.disks().fillMessageDisk(false);
            node.clusterNode().controller().measureDisk(() -> Long.MAX_VALUE);
        }
    }

    /**
     * Flips a bit in a message's record on a node's disk. It leaves the record intact if that was part of the last
     * flush, because after a power loss the store could not tell such damage from a torn write.
     *
     * @return whether it damaged the record
     */
    boolean damage(ClusteredNode node, String message) {
        String text = message + QueueClient.END_OF_NAME;
        int others = countFlushedExcept(node, message);
        if (!node.disks().damage(text)) {
            return false;
        }
        if (countFlushedExcept(node, message) != others) {
            node.disks().damage((char) (text.charAt(0) ^ 1) + text.substring(1));
            return false;
        }
        trouble("damaged records", "damage " + message + " on " + node.name());
        damaged.computeIfAbsent(node.id(), unused -> new HashSet<>()).add(message);
        return true;
    }

    private int countFlushedExcept(ClusteredNode node, String message) {
        int count = 0;
        for (QueueHistory queue : cluster.queues()) {
            Set<String> flushed = cluster.flushed(queue, node);
            count += flushed.size() - (flushed.contains(message) ? 1 : 0);
        }
        return count;
    }

    /** Runs {@code store repair} on a node that is down. */
    void repair(ClusteredNode node) throws IOException {
        if (node.disks().repair()) {
            trouble("repairs", "repair " + node.name());
        }
    }

    /** An atomic copy of a node's disks, whether or not it runs. */
    SimulatedDisks image(ClusteredNode node, SplittableRandom random) {
        cluster.trace("take an image of " + node.name());
        return node.disks().crash(random);
    }

    /** Replaces the disks of a node that is down with an earlier copy. Its classic queues lose their later messages. */
    void restore(ClusteredNode node, SimulatedDisks image) {
        trouble("restored images", "restore the image of " + node.name());
        for (QueueHistory queue : cluster.queues()) {
            if (!queue.isQuorum && queue.hasReplicaOn(node.id())) {
                cluster.giveUp(queue);
            }
        }
        restored.add(node);
        node.restore(image);
    }

    /**
     * Whether a node was restored from a backup and has not rejoined since. The catalog may then still list its
     * replicas as in sync, although they lack messages.
     */
    boolean isRestored(ClusteredNode node) {
        return restored.contains(node);
    }

    /** Removes a node and its disk permanently, and with them its classic queues. */
    void wipe(ClusteredNode node) {
        if (node.isUp()) {
            crash(node);
        }
        happen("wiped disks", "wipe " + node.name());
        for (QueueHistory queue : cluster.queues()) {
            if (!queue.isQuorum && queue.inSync().stream().map(Replica::node).anyMatch(node.id()::equals)) {
                cluster.giveUp(queue);
            }
        }
        wiped.add(node.id());
        cluster.brokers.lose(node);
    }

    /** Asks a node to forget the wiped nodes, without waiting. The request may be lost or refused. */
    void forgetWiped(ClusteredNode asked) {
        wiped.removeIf(gone -> asked.broker().broker().catalog().cluster().member(gone) == null);
        for (NodeId gone : wiped) {
            cluster.trace(asked.name() + " forgets " + ReplicatedCluster.nameOf(gone));
            CompletableFuture<Void> answer = asked.cluster().forget(gone);
            asked.owes(answer);
        }
    }

    /** Whether a node or its disk has a fault now. */
    boolean affects(ClusteredNode node) {
        return !node.isUp() || node.isPaused() || badDisks.contains(node);
    }

    /** Ends all faults but those of these nodes and their links. */
    void healExcept(List<ClusteredNode> faulty) throws IOException {
        endStalls(stall -> !faulty.contains(stall.node));
        healNetworkExcept(faulty);
        for (ClusteredNode node : cluster.nodes()) {
            if (faulty.contains(node)) {
                continue;
            }
            healDisk(node);
            if (node.isPaused()) {
                resume(node);
            } else if (!node.isUp()) {
                start(node);
            }
        }
    }

    /** Ends all faults, and has the cluster forget the wiped nodes. */
    void healAll() throws IOException {
        healExcept(List.of());
        for (int attempts = 0; !wiped.isEmpty(); attempts++) {
            if (attempts > 30) {
                throw new AssertionError("the cluster does not forget " + wiped);
            }
            ClusteredNode first = cluster.nodes().get(0);
            cluster.await(first.name() + " has started", first::hasBegun);
            forgetWiped(first);
            cluster.run(wiped.isEmpty() ? 0 : 1_000);
        }
    }
}
