package io.jumpmq.metrics;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The traffic of one virtual host on this node, including that of clients which have left. It has a part for each event
 * loop, which only that loop writes. Any thread may read them. The values only grow.
 */
public final class VhostCounters {
    // The keys are the totals of the loops.
    private final Map<ChannelCounters, ChannelCounters> channels = new ConcurrentHashMap<>();
    private final Map<SocketCounters, SocketCounters> sockets = new ConcurrentHashMap<>();

    /** This virtual host's part of a loop's totals. */
    public ChannelCounters partOf(ChannelCounters loop) {
        return channels.computeIfAbsent(loop, ChannelCounters::within);
    }

    /** This virtual host's part of a loop's totals. */
    public SocketCounters partOf(SocketCounters loop) {
        return sockets.computeIfAbsent(loop, SocketCounters::within);
    }

    /** The parts of all loops that have had a channel in this virtual host. */
    public Collection<ChannelCounters> channels() {
        return channels.values();
    }

    /** The parts of all loops that have had a connection to this virtual host. */
    public Collection<SocketCounters> sockets() {
        return sockets.values();
    }
}
