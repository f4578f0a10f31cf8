package io.jumpmq.cluster.link;

import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;

/**
 * The effects of one connection between nodes. The socket's handler implements it in production, and a simulation in
 * tests.
 */
interface LinkOutput {
    /** Returns a buffer with space for at least this many bytes, which are sent when the loop's turn ends. */
    ByteBuf reserve(int bytes);

    /** Sends a large buffer behind all that was written, without a copy. It is released. */
    void write(ByteBuf buffer);

    boolean isWritable();

    long unsentBytes();

    /** Moves the socket to the loop for this service and index. {@link LinkMachine#moved} is then called there. */
    void moveTo(Service service, int loop) throws LinkException;

    /** What is written and read from now on goes through TLS. */
    void secure();

    /** The peer has proven its identity. This refuses it if another live process has the same one. */
    void admit(NodeIdentity peer) throws LinkException;

    /** The link is open. */
    void opened(NodeIdentity peer, OpenLink link);

    /** Returns the handler for a lane that the peer opens. */
    LaneHandler accept(NodeIdentity peer);

    /** A lane that this end has opened has closed. If it has not succeeded, the next attempt is delayed. */
    void laneOver(boolean hasSucceeded);

    /** A frame or extension has arrived that only later versions know. */
    void ignored();

    /** Runs something after the current call. */
    void defer(Runnable action);

    long nowMillis();

    /** A handler has thrown, which has closed its lane. */
    void laneFailed(NodeIdentity peer, RuntimeException failure);

    /** Closes the socket when all that was written has left. */
    void close(LinkException reason, boolean isPeers);
}
