package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.LinkFigures;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.QueueReply;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The queues of a cluster, each of which runs on its home node: those of other nodes are reached over links, and so do others reach those that run here.
 * One that ended with an earlier incarnation of this node runs nowhere; the catalog lets go of it once the nodes have agreed that this
 * incarnation has begun.
 */
public final class ClusterQueues implements QueuePlacement {
    private final Incarnation self;
    private final List<Loop> loops;
    private final List<MessageFormat> formats;
    private final Links links;
    private final DropCounters drops = new DropCounters();

    private final Map<NodeId, Home> homes = new ConcurrentHashMap<>();

    /** How many lanes each node has to here. */
    private final Map<NodeId, Integer> visitors = new ConcurrentHashMap<>();

    /**
     * Those that a node sees.
     *
     * @param self the node, as it lives now
     * @param loops those of its broker
     * @param formats in which messages may come
     */
    public ClusterQueues(Incarnation self, List<Loop> loops, List<MessageFormat> formats, Links links) {
        this.self = self;
        this.loops = List.copyOf(loops);
        this.formats = List.copyOf(formats);
        this.links = links;
    }

    /**
     * Lets other nodes reach the queues of this one's broker, from now on.
     *
     * @param name what people call this node
     */
    public void serve(Broker broker, String name) {
        links.serve(Links.Service.QUEUES, new LaneAcceptor(loops, (peer, loop) -> {
            visitors.merge(peer.node(), 1, Integer::sum);
            return new QueueHost(broker, name, loop, formats, () -> left(peer.node()));
        }));
    }

    private void left(NodeId node) {
        visitors.computeIfPresent(node, (unused, lanes) -> lanes == 1 ? null : lanes - 1);
    }

    @Override
    public DropCounters drops() {
        return drops;
    }

    @Override
    public Set<NodeId> visitors() {
        return Set.copyOf(visitors.keySet());
    }

    @Override
    public QueuePort place(QueueRecord queue, QueueRegistry here) {
        QueueSite site = queue.site();
        NodeId node = site.node().node();
        if (!node.equals(self.node())) {
            Home home = home(node);
            RemoteQueue remote = new RemoteQueue(queue, site.id(), home);
            home.add(remote);
            return remote;
        }
        boolean isOver = !queue.isRecoverable() && !site.node().equals(self);
        return isOver
                ? new UnreachableQueue(queue.name(), () -> drops.count(DropReason.QUEUE_DELETED, queue, 1))
                : here.run(queue);
    }

    @Override
    public LinkFigures link(NodeId node) {
        Home home = homes.get(node);
        return home == null ? LinkFigures.NONE : home.linkFigures();
    }

    private Home home(NodeId node) {
        return homes.computeIfAbsent(node, unused -> new Home(node, self, formats, links, loops, drops));
    }

    @Override
    public void reply(Loop from, NodeId node, Message reply) {
        HomeLane lane = home(node).connected(from);
        if (lane != null) {
            lane.reply(reply);
        } else {
            drops.count(DropReason.REPLY_UNDELIVERABLE, home(node), 1);
        }
    }

    @Override
    public void askForReplies(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
        HomeLane lane = home(node).connected(from);
        if (lane == null) {
            from.send(from, answer, false);
        } else {
            lane.askForReplies(
                    address,
                    reply -> answer.receive(reply instanceof QueueReply.Answered<Boolean> told && told.value()));
        }
    }
}
