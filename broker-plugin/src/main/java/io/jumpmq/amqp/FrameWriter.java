package io.jumpmq.amqp;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/** Writes AMQP 0-9-1 frames. */
public final class FrameWriter {
    private static final int CONTENT_CLASS = 60;
    private static final int HEADER_FIXED = 12;

    private FrameWriter() {}

    public static void method(ByteBuf out, int channel, Method method) {
        int start = begin(out, FrameReader.METHOD, channel);
        out.writeInt(method.id());
        method.writeArguments(out);
        end(out, start);
    }

    /** Opens a frame whose payload the caller writes next; {@link #end} closes it. */
    public static int begin(ByteBuf out, int type, int channel) {
        int start = out.writerIndex();
        out.writeMedium(type << Short.SIZE | channel);
        out.writeInt(0);
        return start;
    }

    /** Opens a frame whose payload length is known. The caller writes the payload next. */
    public static void begin(ByteBuffer out, int type, int channel, int length) {
        out.put((byte) type).putShort((short) channel).putInt(length);
    }

    /** Closes a frame whose length was known. */
    public static void end(ByteBuffer out) {
        out.put((byte) FrameReader.END);
    }

    /** Closes the frame that {@link #begin} opened at {@code start}. */
    public static void end(ByteBuf out, int start) {
        out.setInt(start + 3, out.writerIndex() - start - FrameReader.PREFIX);
        out.writeByte(FrameReader.END);
    }

    /**
     * Writes a message's header frame and body frames; an empty body needs no frame. The properties are encoded by
     * {@link PropertiesCodec}.
     */
    public static void content(ByteBuf out, int channel, byte[] properties, byte[] body, int frameMax) {
        content(claim(out, contentLength(properties, body, frameMax)), channel, properties, body, frameMax);
    }

    /** Writes a message's frames into a {@linkplain #claim claimed} buffer. */
    public static void content(ByteBuffer out, int channel, byte[] properties, byte[] body, int frameMax) {
        header(out, channel, properties, body.length);
        int max = payloadMax(frameMax);
        for (int left = body.length; left > 0; left -= max) {
            body(out, channel, body, body.length - left, Math.min(max, left));
        }
    }

    /** Writes a content header frame. */
    public static void header(ByteBuffer out, int channel, byte[] properties, int bodyBytes) {
        begin(out, FrameReader.HEADER, channel, HEADER_FIXED + properties.length);
        out.putInt(CONTENT_CLASS << Short.SIZE); // The class id, followed by a weight of 0.
        end(out.putLong(bodyBytes).put(properties));
    }

    /** How many octets {@link #header} writes. */
    public static int headerLength(byte[] properties) {
        return FrameReader.OVERHEAD + HEADER_FIXED + properties.length;
    }

    /** Writes one body frame. */
    public static void body(ByteBuffer out, int channel, byte[] body, int from, int length) {
        begin(out, FrameReader.BODY, channel, length);
        end(out.put(body, from, length));
    }

    /** Whether a content header with these properties fits into one frame. It cannot be split. */
    public static boolean headerFits(byte[] properties, int frameMax) {
        return headerLength(properties) - FrameReader.OVERHEAD <= payloadMax(frameMax);
    }

    /** The longest payload of a frame; a {@code frameMax} of 0 means any size. */
    public static int payloadMax(int frameMax) {
        return frameMax == 0 ? Integer.MAX_VALUE : frameMax - FrameReader.OVERHEAD;
    }

    /**
     * Reserves space in a buffer by advancing its writer index, and returns that space as a {@link ByteBuffer}; the
     * caller must fill all of it. Messages are written this way for speed: once several {@link ByteBuf} implementations
     * are in use, the JIT can no longer inline calls to them.
     */
    public static ByteBuffer claim(ByteBuf out, int length) {
        int start = out.ensureWritable(length).writerIndex();
        ByteBuffer claimed = out.nioBuffer(start, length);
        out.writerIndex(start + length);
        return claimed;
    }

    /** How many octets {@link #content} writes. */
    public static int contentLength(byte[] properties, byte[] body, int frameMax) {
        int frames = body.length == 0 ? 0 : (body.length - 1) / payloadMax(frameMax) + 1;
        return headerLength(properties) + FrameReader.OVERHEAD * frames + body.length;
    }

    public static void heartbeat(ByteBuf out) {
        end(out, begin(out, FrameReader.HEARTBEAT, 0));
    }

    /** Writes the protocol header, which a client sends first and a server sends to refuse another protocol. */
    public static void protocolHeader(ByteBuf out) {
        out.writeBytes(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
    }
}
