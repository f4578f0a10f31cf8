package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.LongestTurns;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.SocketCounters;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** The node's counters for statistics and metrics. Each loop writes its own, and any thread may read them. */
public final class BrokerCounters {
    private final NodeCounters events = new NodeCounters();
    private final LongAdder deferredSettlements = new LongAdder();
    private final LongestTurns longestTurns = new LongestTurns();
    private final DropCounters drops;
    private final List<ChannelCounters> channels;
    private final List<SocketCounters> sockets;
    private final List<QueueCounters> queues;
    private final List<DeathCounters> deaths;

    public BrokerCounters(List<Loop> loops, DropCounters drops) {
        this.drops = drops;
        this.channels = loops.stream().map(loop -> ChannelCounters.ofLoop()).toList();
        this.sockets = loops.stream().map(loop -> SocketCounters.ofLoop()).toList();
        this.queues = loops.stream().map(loop -> new QueueCounters()).toList();
        this.deaths = loops.stream().map(loop -> new DeathCounters()).toList();
    }

    /** Totals of all channels of a loop. */
    public ChannelCounters channels(Loop loop) {
        return channels.get(loop.index());
    }

    /** Totals of a loop's channels in one virtual host. They also count in the totals of the loop. */
    public ChannelCounters channels(Loop loop, VirtualHost vhost) {
        return vhost.counters().partOf(channels(loop));
    }

    /** Totals of all queues that have run on a loop. Only the accepted messages are counted. */
    public QueueCounters queues(Loop loop) {
        return queues.get(loop.index());
    }

    /** Totals of all sockets of a loop. */
    public SocketCounters sockets(Loop loop) {
        return sockets.get(loop.index());
    }

    /** Counts the messages that the queues of a loop have dead-lettered or dropped. */
    public DeathCounters deaths(Loop loop) {
        return deaths.get(loop.index());
    }

    /** Churn of connections and queues, and login attempts. */
    public NodeCounters events() {
        return events;
    }

    public LongestTurns longestTurns() {
        return longestTurns;
    }

    /** The messages that this node has dropped. */
    public DropCounters drops() {
        return drops;
    }

    /**
     * How many consumer acknowledgements this node is holding back until the same client's earlier publishes are safe.
     */
    public LongAdder deferredSettlements() {
        return deferredSettlements;
    }
}
