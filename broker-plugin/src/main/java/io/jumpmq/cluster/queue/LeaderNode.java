package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.broker.runtime.Backpressure;
import io.jumpmq.cluster.failover.FailoverQueue;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of another node that holds queues: which queues it leads or replicates, and one {@link LeaderLink}
 * to it for each local loop. Thread-safe.
 */
final class LeaderNode {
    private final NodeId node;
    private final Incarnation self;
    private final List<MessageFormat> formats;
    private final List<LeaderLink> links;
    private final Receiver<LeaderLink> connect = LeaderLink::connect;

    /** The queues that the node leads, by the id under which its store keeps their messages. */
    private final Map<Long, RemoteQueue> queues = new ConcurrentHashMap<>();

    /** The queues that have a replica on that node, leader or follower, by their ids in the catalog. */
    private final Map<Long, FailoverQueue> replicas = new ConcurrentHashMap<>();

    /** The tags of the local consumers of that node's queues, by consumer number. */
    private final Map<Long, String> consumers = new ConcurrentHashMap<>();

    /** The consumers that are on standby, as their queues' leaders have reported. */
    private final Set<Long> standby = ConcurrentHashMap.newKeySet();

    private final AtomicLong queueChanges = new AtomicLong();
    private final AtomicLong lastConsumer = new AtomicLong();

    private final Backpressure backpressure;

    /**
     * The number of the newest lane. All LeaderNode objects of this process share the counter, so a node's lane numbers
     * keep rising even if its object is discarded and created again.
     */
    private final AtomicLong lanes;

    private final Runnable onLinkIdle;
    private final DropCounters drops;
    private final LongAdder dropped = new LongAdder();

    /** The remote node's resource alarm, as any of the lanes has reported it; empty if there is none. */
    private volatile String alarm = "";

    LeaderNode(
            NodeId node,
            Incarnation self,
            List<MessageFormat> formats,
            Links links,
            List<Loop> loops,
            DropCounters drops,
            Backpressure backpressure,
            AtomicLong lanes,
            Runnable onLinkIdle) {
        this.lanes = lanes;
        this.onLinkIdle = onLinkIdle;
        this.backpressure = backpressure;
        this.drops = drops;
        this.node = node;
        this.self = self;
        this.formats = formats;
        this.links =
                loops.stream().map(loop -> new LeaderLink(this, links, loop)).toList();
    }

    NodeId node() {
        return node;
    }

    /** The local node. */
    Incarnation self() {
        return self;
    }

    List<MessageFormat> formats() {
        return formats;
    }

    /** Adds a queue that the node leads, and makes all loops connect. */
    void add(RemoteQueue queue) {
        boolean wasUsed = isUsed();
        queues.put(queue.id(), queue);
        queueChanges.incrementAndGet();
        connectAllUnless(wasUsed);
    }

    /**
     * Records that the node has a replica of a queue, and makes all loops connect, so that a failover need not wait for
     * lanes.
     */
    void addReplica(long id, FailoverQueue queue) {
        boolean wasUsed = isUsed();
        replicas.put(id, queue);
        connectAllUnless(wasUsed);
    }

    void removeReplica(long id) {
        replicas.remove(id);
    }

    /** While the node is used, each link reconnects by itself. */
    private void connectAllUnless(boolean wasUsed) {
        if (!wasUsed) {
            links.forEach(link -> link.loop().submit(connect, link));
        }
    }

    long nextLane() {
        return lanes.incrementAndGet();
    }

    /** Reports that a loop's lane has closed and no queue needs another. */
    void linkIdle() {
        onLinkIdle.run();
    }

    /** Whether the node has no replica of any queue, and no lane to it is open or opening. */
    boolean isIdle() {
        return !isUsed() && links.stream().allMatch(LeaderLink::isIdle);
    }

    /** Reports that a loop's lane has opened, and that the node has sent its {@link Numbers#HELLO} over it. */
    void laneOpened(Loop loop) {
        replicas.values().forEach(queue -> queue.laneOpened(loop, node));
    }

    void laneLost(Loop loop) {
        replicas.values().forEach(queue -> queue.laneLost(loop, node));
    }

    /**
     * Handles a leader's request that this loop register its consumers and deliveries again. It is ignored if the local
     * catalog does not show that node as the queue's leader yet; the leader will ask again.
     */
    void resumptionRequested(Loop loop, long id) {
        RemoteQueue leader = queues.get(id);
        FailoverQueue queue = leader == null ? null : replicas.get(leader.catalogId());
        if (queue != null) {
            queue.resumptionRequested(loop);
        }
    }

    void remove(RemoteQueue queue) {
        queues.remove(queue.id(), queue);
        queueChanges.incrementAndGet();
        if (!alarm.isEmpty()) {
            backpressure.alarmChanges().fire();
        }
    }

    Collection<RemoteQueue> queues() {
        return queues.values();
    }

    /** A counter that rises after each change of {@link #queues}. */
    long queueChanges() {
        return queueChanges.get();
    }

    QueueLag lag(RemoteQueue queue) {
        return links.stream()
                .map(link -> link.lags().getOrDefault(queue.id(), QueueLag.NONE))
                .reduce(QueueLag.NONE, QueueLag::and);
    }

    LinkFigures linkFigures() {
        return new LinkFigures(
                links.stream().map(LeaderLink::unreceived).reduce(QueueLag.NONE, QueueLag::and),
                links.stream().flatMap(link -> link.lags().values().stream()).reduce(QueueLag.NONE, QueueLag::and),
                dropped.sum());
    }

    /**
     * Counts messages that could not be sent to the node and whose loss no publisher learns of: publishes without
     * confirms, and direct replies.
     */
    void countDropped(DropReason reason, Object place, long messages) {
        dropped.add(messages);
        drops.count(reason, place, messages);
    }

    /** Counts a dropped message in the statistics for this peer, but not in the node-wide drop counters. */
    void countDrop() {
        dropped.increment();
    }

    /** Whether every loop can send to the node's queues. */
    boolean isReachable() {
        return links.stream().noneMatch(LeaderLink::isDown);
    }

    /** Whether the node has a replica of any queue. */
    boolean isUsed() {
        return !queues.isEmpty() || !replicas.isEmpty();
    }

    /** The calling loop's lane, or null if the node is unreachable. */
    @Nullable OriginLane lane(Loop from) {
        return links.get(from.index()).lane();
    }

    /** As {@link #lane}, but connects even if the node has no queue. For direct replies and workers' requests. */
    @Nullable OriginLane connected(Loop from) {
        LeaderLink link = links.get(from.index());
        link.connect();
        return link.lane();
    }

    long newConsumer(String tag) {
        long number = lastConsumer.incrementAndGet();
        consumers.put(number, tag);
        return number;
    }

    void forget(long consumer) {
        consumers.remove(consumer);
        standby.remove(consumer);
    }

    void setStandby(long consumer, boolean standsBy) {
        if (standsBy) {
            standby.add(consumer);
        } else {
            standby.remove(consumer);
        }
    }

    boolean standsBy(long consumer) {
        return standby.contains(consumer);
    }

    @Nullable String tag(long consumer) {
        return consumers.get(consumer);
    }

    synchronized void alarmChanged() {
        String before = alarm;
        alarm = links.stream()
                .map(LeaderLink::alarm)
                .filter(why -> !why.isEmpty())
                .findFirst()
                .orElse("");
        if (!alarm.equals(before)) {
            backpressure.alarmChanges().fire();
        }
    }

    /** The remote node's alarm or, on a router, the reason why it cannot forward; empty if there is neither. */
    String alarm() {
        String reported = alarm;
        return reported.isEmpty() ? backpressure.forwarding().reason() : reported;
    }

    @Nullable RemoteQueue queue(long id) {
        return queues.get(id);
    }

    void figures(long id, QueueFigures figures) {
        RemoteQueue queue = queues.get(id);
        if (queue != null) {
            queue.adopt(figures);
        }
    }

    @Override
    public String toString() {
        return "the link to node " + node;
    }
}
