package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;

/** Receives the events of a lane, in order and on its loop. An exception from it closes only that lane. */
public interface LaneHandler {
    /**
     * The peer was unreachable and has returned, so this lane is about to open. May be called more than once, or never.
     */
    default void expected() {}

    /** The lane is open, and messages may be sent. */
    void opened(Lane lane);

    /** Receives a message, which is valid only during this call. */
    void received(ByteBuf message);

    /**
     * Receives an {@linkplain Lane#extend extension}, which is valid only during this call.
     *
     * @return whether this version knows it
     */
    default boolean extended(int extension, ByteBuf content) {
        return false;
    }

    /** The lane is {@linkplain Lane#isWritable writable} again, after it was not. */
    default void writable() {}

    /** The lane has closed, or could not be opened. This is the last call, and comes exactly once. */
    void closed(String reason);
}
