package io.jumpmq.session.amqp10;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.apache.qpid.proton.engine.Delivery;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a link's messages from their transfer frames. A partial message counts against the connection's input
 * memory.
 */
final class Assembly {
    private final ConnectionMachine connection;
    private @Nullable ByteBuf partial;

    Assembly(ConnectionMachine connection) {
        this.connection = connection;
    }

    /**
     * Adds one transfer frame.
     *
     * @return the message if this frame completes it, otherwise null. The caller must read it at once
     * @throws AmqpException CONTENT_TOO_LARGE if the message exceeds the size limit
     */
    @Nullable ByteBuf add(Delivery delivery, ByteBuf payload) {
        if (delivery.isAborted()) {
            abandon();
            return null;
        }
        long size = (partial == null ? 0 : partial.readableBytes()) + (long) payload.readableBytes();
        if (size > connection.largestMessage()) {
            throw new AmqpException(
                    ReplyCode.CONTENT_TOO_LARGE, connection.sizeLimit().refusal(size, "max-message-size"));
        } else if (partial == null && !delivery.isPartial()) {
            return payload;
        }
        connection.memory().hold(payload.readableBytes());
        partial = append(partial == null ? Unpooled.compositeBuffer(Integer.MAX_VALUE) : partial, payload);
        if (delivery.isPartial()) {
            return null;
        }
        ByteBuf whole = partial;
        abandon();
        return whole;
    }

    /**
     * Appends a payload. The buffer grows by an eighth at a time, in separate blocks, so that it takes little more
     * memory than is counted, and is never copied.
     */
    private static ByteBuf append(ByteBuf message, ByteBuf payload) {
        int missing = payload.readableBytes() - message.writableBytes();
        if (missing > 0) {
            message.capacity(message.capacity() + Math.max(missing, message.capacity() / 8));
        }
        return message.writeBytes(payload);
    }

    /** Whether a message has begun and is not complete. */
    boolean isPartial() {
        return partial != null;
    }

    void abandon() {
        if (partial != null) {
            connection.memory().hold(-partial.readableBytes());
            partial = null;
        }
    }
}
