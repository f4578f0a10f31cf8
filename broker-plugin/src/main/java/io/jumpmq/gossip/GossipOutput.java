package io.jumpmq.gossip;

/** The protocol's only output. No method may call back into {@link Gossip}, except to read. */
public interface GossipOutput {
    /**
     * Sends a datagram of at most {@value Gossip#MAX_DATAGRAM_BYTES} bytes. It may be lost, duplicated or reordered.
     */
    void send(Address to, byte[] datagram);

    /** Another member has appeared, restarted or changed its state. */
    default void memberChanged(Member member) {}

    /** A topic's handler has thrown an exception. The item still counts as delivered. */
    default void handlerFailed(RuntimeException failure) {}
}
