package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Splits a message that exceeds {@link Lane#MAX_MESSAGE_BYTES} into fragments, and reassembles those of one lane. The
 * first byte of a fragment is 1 if it is the last of its message, else 0.
 */
public final class Fragments {
    /** The sender reserves this many bytes at the start of a message, so that an unsplit message needs no copy. */
    public static final int HEADER_BYTES = 1;

    private final int maxBytes;
    private ByteBuf partial = Unpooled.EMPTY_BUFFER;

    /** A receiver that rejects messages above {@code maxBytes}. */
    public Fragments(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** An empty message, with the header reserved. */
    public static ByteBuf newMessage() {
        return Unpooled.buffer().writeZero(HEADER_BYTES);
    }

    /** Sends a whole message, without regard to backpressure. */
    public static void send(Lane lane, ByteBuf message) {
        boolean isSent;
        do {
            isSent = sendNext(lane, message);
        } while (!isSent);
    }

    /** Sends one fragment, and returns whether it was the last. The lane then owns the buffer. */
    public static boolean sendNext(Lane lane, ByteBuf message) {
        boolean isLast = message.readableBytes() <= Lane.MAX_MESSAGE_BYTES;
        message.setBoolean(message.readerIndex(), isLast);
        if (isLast) {
            lane.send(message);
        } else {
            lane.send(message.readBytes(Lane.MAX_MESSAGE_BYTES));
            message.readerIndex(message.readerIndex() - HEADER_BYTES); // The last byte sent becomes the next header.
        }
        return isLast;
    }

    /** The message that this fragment completes, valid as long as the fragment; null if more fragments follow. */
    public @Nullable ByteBuf receive(ByteBuf fragment) {
        boolean isLast = fragment.readBoolean();
        Wire.require(fragment.readableBytes() <= maxBytes - partial.readableBytes(), "message too large");
        if (isLast && !partial.isReadable()) {
            return fragment;
        }
        ByteBuf message = (partial.isReadable() ? partial : Unpooled.buffer()).writeBytes(fragment);
        partial = isLast ? Unpooled.EMPTY_BUFFER : message;
        return isLast ? message : null;
    }
}
