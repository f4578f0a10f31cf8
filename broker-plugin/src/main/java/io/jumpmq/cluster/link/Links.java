package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The connections to other nodes. A lane is an ordered stream of messages between a loop here and a loop there. When
 * its connection is lost, the lane is closed, and nothing is resent. The lane's user may open a new one, even from
 * {@link LaneHandler#closed}.
 *
 * <p>After failed attempts, the next is delayed by a growing pause of up to {@value #MAX_PAUSE_MILLIS} ms. An attempt
 * also counts as failed if its lane is lost, or closed by the other end, soon after it opened. If the peer was
 * unreachable, the pause ends as soon as any link to it opens: see {@link LaneHandler#expected}.
 *
 * <p>Thread-safe. No method blocks, or calls a handler within the call.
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
     * Opens a lane to a member, without retrying. The handler is called on {@code loop}. If the lane cannot be opened,
     * the handler gets only {@link LaneHandler#closed}.
     *
     * @param there the index of the peer's loop that gets the other end, modulo the peer's number of loops
     */
    void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler);

    /**
     * Opens a lane for {@link Service#MEMBERS} to the node at an address. A new node finds its first member in this
     * way.
     */
    void open(String host, int port, Loop loop, LaneHandler handler);

    /**
     * Flushes the connections of a loop and sends a heartbeat on each, without waiting for the end of the turn. Call it
     * on that loop.
     */
    default void keepAlive(Loop loop) {}

    /** How many received frames and extensions were ignored because only later versions know them. */
    long ignored();

    /** From where a node of a cluster that this one has replaced keeps connecting; null if none does. */
    default @Nullable String formerNodeHost() {
        return null;
    }

    /**
     * The purposes of lanes. Each purpose has connections of its own, so that its traffic does not delay that of the
     * others.
     */
    enum Service {
        /** Raft messages and catalog proposals, on one connection. */
        CONSENSUS,
        /**
         * Small, rare requests about nodes and joining. It is the only service open to a node that has no cluster yet.
         */
        MEMBERS,
        /** Publishes, deliveries and other operations on remote queues, with a connection for each pair of loops. */
        QUEUES,
        /** Records from leaders of queues to their followers: a connection for each pair of loops. */
        REPLICATION,
        /** A router's uplink to one node: its commands, and the catalog's changes. */
        ROUTERS
    }
}
