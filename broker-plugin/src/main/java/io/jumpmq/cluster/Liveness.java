package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.control.FailureDetector;
import io.jumpmq.cluster.control.Heartbeat;
import io.jumpmq.cluster.control.QueueMajorities;
import io.jumpmq.cluster.queue.ClusterQueues;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link FailureDetector}: sends heartbeats, and reports failed nodes to replication, the member list and the
 * readiness check. It runs on the catalog's loop.
 *
 * <p>A node sends its clients away if the cluster may be continuing without it. With one cut link, a third node tells it
 * so. If it is <i>isolated</i>, it has no such witness, and concludes that because most voters have vanished. Nodes that
 * have stopped do not count, since a client would gain nothing by turning to them.
 */
final class Liveness {
    private static final String ISOLATED = "this node's links to most of its cluster are down";

    private final NodeId self;
    private final ClusterCatalogLog log;
    private final Peers peers;
    private final FailureDetector detector;
    private @Nullable ClusterQueues queues;
    private volatile String stall = "";
    private boolean hasDiskAlarm;
    private Set<NodeId> unresponsive = Set.of();

    /** If the cluster has declared this node down because of a broken link: the node at the link's other end. */
    private @Nullable NodeId cutOffFrom;

    /** Whether this node is isolated, and every queue needs another node. */
    private boolean hasNothingToServe;

    Liveness(NodeId self, ClusterCatalogLog log, Peers peers, FailureDetector detector) {
        this.self = self;
        this.log = log;
        this.peers = peers;
        this.detector = detector;
    }

    void attach(ClusterQueues attached) {
        queues = attached;
    }

    /** See {@link ClusterNode#setStall}. Any thread may call it. */
    void setStall(String description) {
        stall = description;
    }

    String stall() {
        return stall;
    }

    /**
     * Whether a node is this one, or sends heartbeats and has the open lanes that this node's clients need to use its
     * queues.
     */
    boolean isReachable(NodeId node) {
        return peers.isConnected(node) && !unresponsive.contains(node) && (queues == null || queues.reaches(node));
    }

    /**
     * Whether this node should transfer the catalog's leadership to the given node. When a link of the catalog leader
     * is broken, the leader always declares the node at the other end down, and that node receives no more log entries.
     * That is wrong if queues need that node's replicas to confirm messages: because the leader has a disk alarm, or
     * because they have no majority without that node. A new leader reaches both ends, and can declare either one down.
     */
    boolean shouldYieldTo(NodeId other) {
        return detector.behindLastingCuts().stream()
                .anyMatch(otherEnd -> (hasDiskAlarm && !detector.hasDiskAlarm(other))
                        || (detector.reachesAll(other) && doQueuesNeed(otherEnd)));
    }

    private boolean doQueuesNeed(NodeId otherEnd) {
        NodeAvailability seen = log.catalog().cluster().availability().withUpBehindCut(otherEnd, self);
        return new QueueMajorities(log.catalog(), seen).need(otherEnd);
    }

    Fitness fitness() {
        Engine engine = log.engine();
        boolean lacksMajority =
                engine != null && log.isWithoutLeader() && !Voting.isMajority(engine.voters(), this::isReachable);
        return new Fitness(fault(), lacksMajority || !followsLog());
    }

    private String fault() {
        if (!log.alarm().isEmpty()) {
            return "catalog replication has stopped on this node: " + log.alarm();
        } else if (cutOffFrom != null) {
            return describeCut(cutOffFrom) + ", and the cluster continues without this node";
        }
        return hasNothingToServe ? ISOLATED + ", and it has no queue that it can serve alone" : "";
    }

    private String describeCut(NodeId otherEnd) {
        return "this node's link to node '" + log.nameOf(otherEnd) + "' is down";
    }

    /** Whether this node can apply the leader's entries and act on them. */
    private boolean followsLog() {
        Engine engine = log.engine();
        return engine != null && engine.isRunning() && !engine.lacksEntries() && stall.isEmpty();
    }

    void sendHeartbeats(long spareDiskBytes, long extensionMillis) {
        hasDiskAlarm = spareDiskBytes < 0;
        Heartbeat heartbeat =
                new Heartbeat(detector.lost(), spareDiskBytes, followsLog(), log.leader(), extensionMillis);
        others().forEach(other -> peers.send(other.node(), heartbeat));
    }

    void update(long nowMillis) {
        detector.advance(nowMillis, log.leader() != null);
        List<Incarnation> others = others();
        detector.watch(others);
        others.stream()
                .map(Incarnation::node)
                .filter(node -> !peers.isConnected(node))
                .forEach(detector::disconnected);
        Set<NodeId> before = unresponsive;
        // Peers send heartbeats to a new member only once its first start is recorded.
        unresponsive = log.catalog().incarnation(self) == null ? Set.of() : detector.unresponsive();
        boolean isIsolated = isIsolated();
        hasNothingToServe = isIsolated && !hasOwnQueue();
        if (queues != null) {
            queues.noteRunning(nowMillis);
            if (!unresponsive.equals(before)) {
                queues.replicas().setUnresponsive(unresponsive);
            }
            queues.setCutLink(detector.behindCut().map(this::describeCut).orElse(""));
            queues.setIsolation(isIsolated ? ISOLATED : "");
        }
        Engine engine = log.engine();
        if (engine != null) {
            followCut(engine);
        }
    }

    private void followCut(Engine engine) {
        NodeAvailability agreed = log.catalog().cluster().availability();
        NodeId otherEnd = detector.cutOffFrom(agreed).orElse(null);
        if (otherEnd != null) {
            cutOffFrom = otherEnd;
            engine.forgetLeaderCommit();
        } else if (hasRejoined(engine, agreed)) {
            cutOffFrom = null;
        }
    }

    private boolean isIsolated() {
        Engine engine = log.engine();
        return engine != null && Voting.isMajority(engine.voters(), detector::hasVanished);
    }

    /**
     * Whether this node serves a queue without other nodes. It then stays in service while it is isolated, because the
     * others may have lost power, and because that queue's clients have nowhere else to go.
     */
    private boolean hasOwnQueue() {
        return log.catalog().vhosts().stream()
                .anyMatch(vhost ->
                        vhost.queues().stream().anyMatch(queue -> !queue.port().needsOtherNodes()));
    }

    /**
     * Whether this node reaches the catalog leader and is listed as up again. It is not enough that heartbeats no
     * longer show a broken link, because a node that cannot send soon receives no heartbeats at all. And until
     * the node has caught up, its catalog may still list it as up, and as the leader of queues that have moved on.
     */
    private boolean hasRejoined(Engine engine, NodeAvailability agreed) {
        NodeId leader = log.leader();
        return leader != null && isReachable(leader) && engine.hasCaughtUp() && agreed.isUp(self);
    }

    private List<Incarnation> others() {
        Catalog catalog = log.catalog();
        return catalog.startedMembers().stream()
                .filter(node -> !node.equals(self))
                .map(node -> Objects.requireNonNull(catalog.incarnation(node)))
                .toList();
    }
}
