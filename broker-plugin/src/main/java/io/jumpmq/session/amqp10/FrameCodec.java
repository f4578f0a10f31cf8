package io.jumpmq.session.amqp10;

import io.jumpmq.session.amqp10.types.Values;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.apache.qpid.proton.codec.AMQPDefinedTypes;
import org.apache.qpid.proton.codec.DecodeException;
import org.apache.qpid.proton.codec.DecoderImpl;
import org.apache.qpid.proton.codec.EncoderImpl;
import org.apache.qpid.proton.codec.ReadableBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes AMQP 1.0 frames (specification part 2, section 2.3). This class handles the eight-byte frame header,
 * and Proton's codec the body. There is one instance per thread, because Proton's type tables are too large to keep for
 * each connection.
 */
public final class FrameCodec {
    static final int HEADER_BYTES = 8;

    /** Frame types. */
    public static final int AMQP = 0;

    public static final int SASL = 1;

    /** The space reserved for the frame header and performative, which is usually enough. */
    private static final int PERFORMATIVE_ROOM = 128;

    private static final int WORD_BYTES = 4;

    private static final ThreadLocal<FrameCodec> CODECS = ThreadLocal.withInitial(FrameCodec::new);

    private final DecoderImpl decoder = new DecoderImpl();
    private final EncoderImpl encoder = new EncoderImpl(decoder);
    private final ByteBufOutput output = new ByteBufOutput(Unpooled.EMPTY_BUFFER);

    private FrameCodec() {
        AMQPDefinedTypes.registerAllTypes(decoder, encoder);
        encoder.setByteBuffer(output);
    }

    /** Returns the current thread's codec. */
    public static FrameCodec get() {
        return CODECS.get();
    }

    /**
     * A received frame.
     *
     * @param body the decoded performative; null for an empty frame, such as a heartbeat
     * @param payload the bytes after the body, possibly none. They are valid until the input buffer is written again
     */
    public record Frame(int channel, @Nullable Object body, ByteBuf payload) {}

    /**
     * Reads a frame from a buffer, or returns null if the frame is not complete yet.
     *
     * @param type the frame type that is expected
     * @param maxBytes the largest frame allowed
     * @throws AmqpException FRAME_ERROR if the header is invalid, SYNTAX_ERROR if the body cannot be decoded
     */
    public @Nullable Frame read(ByteBuf in, int type, int maxBytes) {
        if (in.readableBytes() < HEADER_BYTES) {
            return null;
        }
        int start = in.readerIndex();
        long size = in.getUnsignedInt(start);
        int bodyStart = in.getUnsignedByte(start + 4) * WORD_BYTES;
        int itsType = in.getUnsignedByte(start + 5);
        if (size > maxBytes) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR, "frame size " + size + " exceeds the maximum of " + maxBytes + " bytes");
        } else if (bodyStart < HEADER_BYTES || size < bodyStart || itsType != type) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR, "invalid frame header " + ByteBufUtil.hexDump(in, start, HEADER_BYTES));
        } else if (in.readableBytes() < size) {
            return null;
        }
        int channel = in.getUnsignedShort(start + 6);
        in.skipBytes((int) size);
        return read(channel, in, start + bodyStart, (int) size - bodyStart);
    }

    private Frame read(int channel, ByteBuf in, int index, int length) {
        if (length == 0) {
            return new Frame(channel, null, Unpooled.EMPTY_BUFFER);
        }
        ReadableBuffer buffer = ReadableBuffer.ByteBufferReader.wrap(in.nioBuffer(index, length));
        decoder.setBuffer(buffer);
        try {
            // Proton has no limit on nesting, and allocates arrays whose elements take no bytes in the frame.
            Values.check(in.slice(index, length), Values.MAX_DEPTH);
            Object body = decoder.readObject();
            return new Frame(
                    channel,
                    body,
                    buffer.hasRemaining()
                            ? in.slice(index + length - buffer.remaining(), buffer.remaining())
                            : Unpooled.EMPTY_BUFFER);
        } catch (AmqpException
                | DecodeException
                | IllegalArgumentException
                | IndexOutOfBoundsException
                | ClassCastException e) {
            throw new AmqpException(ReplyCode.SYNTAX_ERROR, "cannot decode the frame body: " + e.getMessage());
        } catch (RuntimeException e) { // Proton's decoder can throw any runtime exception on bad input.
            throw new AmqpException(ReplyCode.SYNTAX_ERROR, "cannot decode the frame body: " + e);
        }
    }

    /** Writes a frame without a payload. */
    public void write(ByteBuf out, int type, int channel, @Nullable Object body) {
        write(out, type, channel, body, null, Integer.MAX_VALUE, null);
    }

    /**
     * Writes a frame with as much of the payload as fits.
     *
     * @param tooLarge called if only part of the payload fits; the body is then encoded again
     */
    void write(
            ByteBuf out,
            int type,
            int channel,
            @Nullable Object body,
            @Nullable ReadableBuffer payload,
            int maxBytes,
            @Nullable Runnable tooLarge) {
        int start = out.writerIndex();
        out.writeInt(0).writeByte(HEADER_BYTES / WORD_BYTES).writeByte(type).writeShort(channel);
        output.to(out);
        if (body != null) {
            encoder.writeObject(body);
        }
        if (payload != null) {
            if (tooLarge != null && payload.remaining() > maxBytes - (out.writerIndex() - start)) {
                tooLarge.run();
                out.writerIndex(start + HEADER_BYTES);
                encoder.writeObject(body);
            }
            writePayload(payload, Math.min(payload.remaining(), maxBytes - (out.writerIndex() - start)));
        }
        out.setInt(start, out.writerIndex() - start);
        output.to(Unpooled.EMPTY_BUFFER);
    }

    /** Encodes a single value without a frame. */
    ByteBuf encode(Object value) {
        ByteBuf out = Unpooled.buffer();
        output.to(out);
        encoder.writeObject(value);
        output.to(Unpooled.EMPTY_BUFFER);
        return out;
    }

    private void writePayload(ReadableBuffer payload, int length) {
        int limit = payload.limit();
        payload.limit(payload.position() + length);
        payload.get(output);
        payload.limit(limit);
    }

    /** Estimates the size of a frame with this payload. */
    static int room(@Nullable ReadableBuffer payload, int maxBytes) {
        return payload == null ? PERFORMATIVE_ROOM : Math.min(PERFORMATIVE_ROOM + payload.remaining(), maxBytes);
    }
}
