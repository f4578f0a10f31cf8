package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.failover.FailoverQueue;
import io.jumpmq.cluster.failover.LeaderLocation;
import io.jumpmq.cluster.failover.Origins;
import io.jumpmq.cluster.failover.Stalls;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.replication.Replicas;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects this node to the queues of its cluster. Sessions use each queue through a {@link FailoverQueue}, which this
 * class keeps pointed at the leader that the catalog names: on this node, or behind a lane. It also serves this node's
 * leaders to other nodes.
 */
public final class ClusterQueues implements QueuePlacement {
    private final Incarnation self;
    private final List<Loop> loops;
    private final List<MessageFormat> formats;
    private final Links links;
    private final TransferLimits limits;
    private final DropCounters drops = new DropCounters();

    private final Map<NodeId, LeaderNode> peers = new ConcurrentHashMap<>();
    private final AtomicLong lanes = new AtomicLong();

    private final Visitors visitors = new Visitors();

    /**
     * The replicas on this node that an {@link UnfinishedMove} is emptying, by the ids under which the store keeps
     * their messages. Use it only on the catalog's loop.
     */
    private final Set<Long> moveSources = new HashSet<>();

    private volatile @Nullable Parts parts;
    private volatile String cutLink = "";
    private volatile String isolation = "";

    /**
     * The components that need the broker. They are created in {@link #attach}, because the broker is built after this
     * object.
     */
    private record Parts(QueueContext node, Replicas replicas, Origins origins, TakeOverLog takeOvers) {}

    /** @param formats the message formats that other nodes may send */
    public ClusterQueues(Incarnation self, List<Loop> loops, List<MessageFormat> formats, Links links) {
        this(self, loops, formats, links, TransferLimits.DEFAULT);
    }

    public ClusterQueues(
            Incarnation self, List<Loop> loops, List<MessageFormat> formats, Links links, TransferLimits limits) {
        this.self = self;
        this.loops = List.copyOf(loops);
        this.formats = List.copyOf(formats);
        this.links = links;
        this.limits = limits;
    }

    /**
     * Starts to accept lanes from other nodes.
     *
     * @param name this node's name, for alarm texts
     */
    public void serve(Broker broker, String name) {

        List<VisitingOrigins> origins = loops.stream().map(VisitingOrigins::new).toList();
        links.serve(
                Links.Service.QUEUES,
                new LaneAcceptor(
                        loops,
                        (peer, loop) ->
                                new QueueHost(broker, name, loop, formats, origins.get(loop.index()), visitors)));
    }

    @Override
    public DropCounters drops() {
        return drops;
    }

    @Override
    public TransferLimits limits() {
        return limits;
    }

    @Override
    public Set<NodeId> visitors() {
        return visitors.nodes();
    }

    @Override
    public boolean requestResumption(NodeId node, QueueRecord queue) {
        if (!node.equals(self.node())) {
            return visitors.requestResumption(
                    parts().node.commands().catalog(), node, queue.site().id());
        }
        loops.forEach(loop -> loop.submit(((FailoverQueue) queue.port())::resumptionRequested, loop));
        return true;
    }

    @Override
    public void attach(QueueContext node) {
        parts = new Parts(
                node,
                new Replicas(node, formats, links),
                new Origins(self, loops, node.memory(), drops, limits),
                new TakeOverLog(node.commands().loop()));
    }

    private Parts parts() {
        return Objects.requireNonNull(parts, "the broker has not attached its placement");
    }

    /** This node's replicas, once the broker exists. */
    public Replicas replicas() {
        return parts().replicas;
    }

    /** Records that the process is running, so that stalls can be detected: see {@link Stalls#noteRunning}. */
    public void noteRunning(long nowMillis) {
        parts().origins.stalls().noteRunning(nowMillis);
    }

    @Override
    public ReplicationStatus replication() {
        return replicas();
    }

    @Override
    public long resentPublishes() {
        return parts().origins.resentPublishes();
    }

    @Override
    public QueuePort place(QueueRecord queue, QueueRegistry here) {
        replicas().update(queue);
        FailoverQueue port = new FailoverQueue(queue, route(queue, here, null), parts().origins);
        finishMove(queue, here, port);
        connect(queue, port, port.route().replicas().nodes());
        return port;
    }

    @Override
    public void changed(QueueRecord queue, QueueRegistry here) {
        replicas().update(queue);
        FailoverQueue port = (FailoverQueue) queue.port();
        LeaderLocation before = port.route();
        LeaderLocation next = route(queue, here, before.leadsTo(queue.site()) ? before : null);
        connect(queue, port, next.replicas().nodes());
        port.follow(next);
        finishMove(queue, here, port);
        if (!before.leadsTo(next.site())) {
            closeRemote(before);
            logTakeOver(queue, before.site().node().node());
        }
    }

    /**
     * Logs a change of leader, but only if this incarnation is the new leader. Replaying the catalog at startup
     * therefore logs nothing.
     */
    private void logTakeOver(QueueRecord queue, NodeId previous) {
        if (queue.leaderNode().equals(self)) {
            parts().takeOvers.add(queue, nameOf(previous), nameOf(self.node()));
        }
    }

    private String nameOf(NodeId node) {
        Member member = parts().node.commands().catalog().cluster().member(node);
        return member == null ? node.toString() : member.name();
    }

    @Override
    public void deleted(QueueRecord queue, QueueRegistry here) {
        replicas().deleted(queue);
        FailoverQueue port = (FailoverQueue) queue.port();
        port.deleted(parts().node.commands().loop());
        closeRemote(port.route());
        connect(queue, port, List.of());
    }

    private void finishMove(QueueRecord queue, QueueRegistry here, FailoverQueue port) {
        QueueMove move = queue.move();
        QueueLeader source = move == null ? null : here.localQueue(move.from().id());
        if (move != null && source != null && moveSources.add(move.from().id())) {
            new UnfinishedMove(parts().node, port, move.from().id(), source).start();
        }
    }

    private LeaderPort absent(QueueRecord queue) {
        DropReason reason = queue.isRecoverable() ? DropReason.UNREACHABLE : DropReason.QUEUE_DELETED;
        return new UnreachableQueue(queue.name(), () -> drops.count(reason, queue, 1));
    }

    /**
     * Locates a queue's leader, on this node or behind a lane.
     *
     * @param before the previous location if the leader is still the same replica; otherwise null
     */
    private LeaderLocation route(QueueRecord queue, QueueRegistry here, @Nullable LeaderLocation before) {
        QueueSite site = queue.site();
        ReplicaSet set = Objects.requireNonNullElseGet(queue.replicas(), () -> ReplicaSet.implicit(site));
        NodeId node = site.node().node();
        if (!node.equals(self.node())) {
            return new LeaderLocation(set, false, before != null ? before.leader() : remote(queue, site));
        }
        LeaderPort absent = absent(queue);
        Supplier<LeaderPort> lookUp = () -> Objects.requireNonNullElse(here.localQueue(site.id()), absent);
        if (set.epoch() > 0) {
            return new LeaderLocation(set, true, lookUp);
        }
        LeaderPort only = lookUp.get(); // This is `absent` if the queue did not survive this node's restart.
        return new LeaderLocation(set, true, () -> only);
    }

    private Supplier<LeaderPort> remote(QueueRecord queue, QueueSite site) {
        LeaderNode peer = peer(site.node().node());
        RemoteQueue remote = new RemoteQueue(queue, site.id(), peer);
        peer.add(remote);
        return () -> remote;
    }

    private static void closeRemote(LeaderLocation route) {
        if (route.leader().get() instanceof RemoteQueue remote) {
            remote.close();
        }
    }

    /** Records which nodes have a replica of the queue, so that lanes to them are kept open. */
    private void connect(QueueRecord queue, FailoverQueue port, List<NodeId> nodes) {
        peers.forEach((node, peer) -> {
            if (!nodes.contains(node)) {
                peer.removeReplica(queue.id());
            }
        });
        for (NodeId node : nodes) {
            if (!node.equals(self.node())) {
                peer(node).addReplica(queue.id(), port);
            }
        }
    }

    @Override
    public LinkFigures link(NodeId node) {
        LeaderNode peer = peers.get(node);
        return peer == null ? LinkFigures.NONE : peer.linkFigures();
    }

    /** Whether all loops can reach a node's queues; also true if the node has no queue. Any thread may call it. */
    public boolean reaches(NodeId node) {
        LeaderNode peer = peers.get(node);
        return peer == null || peer.isReachable();
    }

    /** Whether a node leads queues that this process cannot reach. Any thread may call it. */
    public boolean missesQueuesOf(NodeId node) {
        LeaderNode peer = peers.get(node);
        return peer != null && !peer.isReachable() && !peer.queues().isEmpty();
    }

    public void setCutLink(String description) {
        cutLink = description;
    }

    @Override
    public String cutLink() {
        return cutLink;
    }

    public void setIsolation(String description) {
        isolation = description;
    }

    @Override
    public String isolation() {
        return isolation;
    }

    private LeaderNode peer(NodeId node) {
        return peers.computeIfAbsent(
                node,
                unused -> new LeaderNode(
                        node, self, formats, links, loops, drops, parts().node.backpressure(), lanes, this::linkIdle));
    }

    private void linkIdle() {
        parts().node.commands().loop().submit(ClusterQueues::forgetDeparted, this);
    }

    /** Discards the state for each peer that is not a member and has no lane left, such as a router. */
    @Override
    public void forgetDeparted() {
        ClusterRecord cluster = parts().node.commands().catalog().cluster();
        peers.values().removeIf(peer -> cluster.member(peer.node()) == null && peer.isIdle());
    }

    /** The nodes and routers to which this node keeps links. */
    Set<NodeId> peers() {
        return Set.copyOf(peers.keySet());
    }

    @Override
    public void reply(Loop from, NodeId node, Message reply) {
        OriginLane lane = peer(node).connected(from);
        if (lane != null) {
            lane.reply(reply);
        } else {
            drops.count(DropReason.REPLY_UNDELIVERABLE, peer(node), 1);
        }
    }

    @Override
    public void askForReplies(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
        OriginLane lane = peer(node).connected(from);
        if (lane == null) {
            from.send(from, answer, false);
        } else {
            lane.askForReplies(
                    address,
                    reply -> answer.receive(reply instanceof QueueReply.Answered<Boolean> awaited && awaited.value()));
        }
    }

    @Override
    public void request(Loop from, Receipts.Request request, Receiver<RequestResult> done) {
        OriginLane lane = peer(request.receipt().node()).connected(from);
        if (lane == null) {
            done.receive(RequestResult.NODE_UNREACHABLE);
        } else {
            lane.request(request, done);
        }
    }
}
