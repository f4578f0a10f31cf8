package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.Incarnation;
import io.netty.buffer.ByteBuf;

/** One end of a lane. Use it only on its loop. */
public interface Lane {
    /** The size limit of a message. Larger ones must be sent in fragments. */
    int MAX_MESSAGE_BYTES = 1 << 20;

    /**
     * A sender with more unsent bytes should wait until the lane is {@linkplain LaneHandler#writable writable} again.
     */
    int HIGH_WATER_BYTES = 1 << 20;

    /** With more unsent bytes the connection is closed, because the peer is not reading and memory is limited. */
    int MAX_UNSENT_BYTES = 64 << 20;

    /** The incarnation of the node at the other end. A lane never outlasts a restart of that node. */
    Incarnation peer();

    /**
     * Sends a message, and releases its buffer. It is written to the socket when the loop's turn ends, with all others
     * of that turn. If the connection loses a message, the lane closes. A message on a closed lane is dropped.
     *
     * @throws IllegalArgumentException if it is larger than {@link #MAX_MESSAGE_BYTES}
     */
    void send(ByteBuf message);

    /**
     * Sends an <i>extension</i>: an optional message, in order with the others. A peer that does not know its number
     * skips it, so nothing may depend on it. Once the peer has reported that it does not know the number, no more
     * extensions with that number are sent.
     *
     * @param extension its number, from 0 to 65,535, which is the same in all versions
     * @param content it is released, like a message
     */
    void extend(int extension, ByteBuf content);

    /**
     * Whether a sender may go on. It becomes false when {@link #HIGH_WATER_BYTES} are unsent. Over a socket it then
     * stays false until less than half as many are.
     */
    default boolean isWritable() {
        return unsentBytes() < HIGH_WATER_BYTES;
    }

    /** The bytes that have not left this node yet, for this lane and all that share its connection. */
    long unsentBytes();

    /**
     * Closes both ends. Messages that were sent before still arrive. Nothing more is received, and this end's handler
     * gets the given reason.
     */
    void close(String reason);
}
