package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.Method;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/** Splits a client's input into frames, and rejects malformed ones. */
final class InboundFrames {
    /** The smallest content header: class, weight, body size and property flags. */
    private static final int MIN_HEADER_BYTES = 14;

    private final FrameReader reader = new FrameReader(ConnectionSettings.FRAME_MIN_BYTES);
    private ByteBuf in = Unpooled.EMPTY_BUFFER;

    /** Sets the largest frame that the client may send. */
    void frameMax(int bytes) {
        reader.frameMax(bytes);
    }

    /**
     * Reads the next frame, or the next part of a long body frame, from a buffer. Returns false if more bytes are
     * needed.
     */
    boolean next(ByteBuf from) {
        in = from;
        return reader.next(from) || reader.nextPart(from);
    }

    /** Rewinds the buffer to the start of the current frame. */
    void putBack(int start) {
        reader.rewind(in, start);
    }

    /** The bytes of this body frame that have not arrived yet. */
    int missingBytes() {
        return reader.missingBytes();
    }

    int channel() {
        return reader.channel();
    }

    int type() {
        return reader.type();
    }

    /** The buffer that holds the current frame, valid until the next frame is read. */
    ByteBuf buffer() {
        return in;
    }

    /** The index of the current frame's payload in the buffer. */
    int payloadIndex() {
        return reader.payloadIndex();
    }

    int payloadLength() {
        return reader.payloadLength();
    }

    /** The class and method id of a method frame; 0 for any other frame. */
    int methodId() {
        return isMethod() && reader.payloadLength() >= Integer.BYTES ? in.getInt(reader.payloadIndex()) : 0;
    }

    boolean isMethod() {
        return reader.type() == FrameReader.METHOD;
    }

    boolean isHeartbeat() {
        return reader.type() == FrameReader.HEARTBEAT;
    }

    /** Decodes the current method frame. */
    Method method() {
        return Method.read(in.slice(reader.payloadIndex(), reader.payloadLength()));
    }

    /** Throws FRAME_ERROR unless the frame has a known type and a valid length for that type. */
    void requireKnown() {
        int length = reader.payloadLength();
        boolean known = switch (reader.type()) {
            case FrameReader.METHOD -> length >= Integer.BYTES;
            case FrameReader.HEADER -> length >= MIN_HEADER_BYTES;
            case FrameReader.BODY -> true;
            case FrameReader.HEARTBEAT -> length == 0;
            default -> false;
        };
        if (!known) {
            throw new AmqpException(ReplyCode.FRAME_ERROR, reader.snippet(in) + ": unknown_frame");
        }
    }

    /** The error for a frame that is not allowed in the current state. */
    AmqpException unexpected() {
        return new AmqpException(ReplyCode.UNEXPECTED_FRAME, reader.snippet(in));
    }
}
