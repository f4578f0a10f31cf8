package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;

/**
 * The connections to other nodes. A lane is an ordered stream of messages between a loop here and a loop there. When
 * its connection is lost, the lane is closed, and nothing is sent again. The owner may open a new one, even from {@link
 * LaneHandler#closed}. Consecutive failed attempts are delayed by growing pauses, up to {@value #MAX_PAUSE_MILLIS} ms.
 * A lane that is lost, or closed by the other end, soon after it was opened also counts as failed. Attempts to an
 * unreachable peer stop pausing once any link to it has opened: see {@link LaneHandler#expected}.
 *
 * <p>Any thread may call it. No method blocks, or calls a handler within the call.
 */
public interface Links {
    /** The longest pause after a failed attempt. */
    int MAX_PAUSE_MILLIS = 1_000;

    /** A connection that is silent for this long counts as lost. */
    int SILENCE_MILLIS = 5_000;

    /**
     * Accepts the lanes that other nodes open for a service, each on the loop that the acceptor names. Call it before
     * any is opened.
     */
    void serve(Service service, LaneAcceptor acceptor);

    /**
     * Opens a lane to a member. Its events come on {@code loop}; one that cannot be opened is {@linkplain LaneHandler#closed closed} without having
     * been opened. It is not tried again.
     *
     * @param there which of the peer's loops is to have the other end, counted from 0, modulo how many it has
     */
    void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler);

    /**
     * Opens a lane for {@link Service#MEMBERS} to the node at an address. A new node finds its first member in this
     * way.
     */
    void open(String host, int port, Loop loop, LaneHandler handler);

    /**
     * Sends a heartbeat on each connection of a loop, and all that its lanes have sent, without waiting for the end of the
     * turn. On that loop.
     */
    default void keepAlive(Loop loop) {}

    /** How many frames and extensions came that only later versions know. */
    long ignored();

    /** The purposes of lanes. Each has connections of its own, so that none delays another. */
    enum Service {
        /** The engine's messages, and proposals for the log: one connection. */
        CONSENSUS,
        /** Questions about nodes and joining: small and rare. The only one for nodes that belong to no cluster yet. */
        MEMBERS,
        /** Messages of queues: a connection for each pair of loops. */
        QUEUES,
        /** Records from leaders of queues to their followers: a connection for each pair of loops. */
        REPLICATION,
        /** A router's uplink to one node: its commands, and the catalog's changes. */
        ROUTERS
    }
}
