package io.jumpmq.cluster.link;

import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;

/**
 * The I/O of one connection between nodes, as its {@link LinkMachine} requests it. The socket's handler implements it
 * in production, and a simulation in tests.
 */
interface LinkOutput {
    /** Returns a buffer with space for at least this many bytes, which are sent when the loop's turn ends. */
    ByteBuf reserve(int bytes);

    /** Sends a large buffer after all earlier output, without copying it, and then releases it. */
    void write(ByteBuf buffer);

    boolean isWritable();

    long unsentBytes();

    /** Moves the socket to the loop for this service and index. {@link LinkMachine#moved} is then called there. */
    void moveTo(Service service, int loop) throws LinkException;

    /** Whether this node accepts connections from other machines. */
    boolean isExposed();

    /** Starts TLS for everything that is written and read from now on. */
    void secure(Encryption encryption);

    /** The certificate of the accepting node, as this end sees it. It is known once an encrypted frame has arrived. */
    byte[] acceptorsCertificate() throws LinkException;

    /** Admits a peer that has proven its identity, or refuses it if another live process has the same one. */
    void admit(NodeIdentity peer) throws LinkException;

    /** The link is open. */
    void opened(NodeIdentity peer, OpenLink link);

    /** Returns the handler for a lane that the peer opens. */
    LaneHandler accept(NodeIdentity peer);

    /**
     * Reports that a lane that this end opened has closed. Unless {@code hasSucceeded} is set, the next attempt to open
     * one is delayed: see {@link Backoff}.
     */
    void laneOver(boolean hasSucceeded);

    /** Counts a frame or extension that was ignored because only later versions know it. */
    void ignored();

    /** Runs an action after the current call has returned. */
    void defer(Runnable action);

    long nowMillis();

    /** A handler has thrown, which has closed its lane. */
    void laneFailed(NodeIdentity peer, RuntimeException failure);

    /** Closes the socket once all output has been sent, or after a short timeout. */
    void close(LinkException reason, boolean isPeers);
}
