package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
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

    /** Copies of the fragments so far. One growing array would copy a large message again and again. */
    private @Nullable CompositeByteBuf partial;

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
            // Reuse the last byte that was sent as space for the next fragment's header.
            message.readerIndex(message.readerIndex() - HEADER_BYTES);
        }
        return isLast;
    }

    /** The message that this fragment completes, valid as long as the fragment; null if more fragments follow. */
    public @Nullable ByteBuf receive(ByteBuf fragment) {
        boolean isLast = fragment.readBoolean();
        int receivedBytes = partial == null ? 0 : partial.readableBytes();
        Wire.require(fragment.readableBytes() <= maxBytes - receivedBytes, "message too large");
        if (isLast && partial == null) {
            return fragment;
        }
        byte[] copy = new byte[fragment.readableBytes()];
        fragment.readBytes(copy);
        CompositeByteBuf message = partial == null ? Unpooled.compositeBuffer(Integer.MAX_VALUE) : partial;
        message.addComponent(true, Unpooled.wrappedBuffer(copy));
        partial = isLast ? null : message;
        return isLast ? message : null;
    }
}
