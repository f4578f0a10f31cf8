package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;

/** Told what happens on a lane, on its loop and in order. What it throws ends the lane, and nothing else. */
public interface LaneHandler {
    /** The peer was unreachable and has returned, so this lane is about to open. May be called more than once, or never. */
    default void expected() {}

    /** The other end is there: messages may be sent. */
    void opened(Lane lane);

    /** A message, which is the handler's for as long as this call. */
    void received(ByteBuf message);

    /**
     * Something that {@linkplain Lane#extend not every version knows}; it is the handler's for as long as this call.
     *
     * @return whether this one does
     */
    default boolean extended(int extension, ByteBuf content) {
        return false;
    }

    /** The lane is {@linkplain Lane#isWritable writable} again, after it was not. */
    default void writable() {}

    /** It is over, or never began. Told once, and the last that is told. */
    void closed(String reason);
}
