package io.jumpmq.amqp;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/** Writes frames. */
public final class FrameWriter {
    private static final int CONTENT_CLASS = 60;
    private static final int HEADER_FIXED = 12;

    private FrameWriter() {}

    /** A method frame. */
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

    /** Opens a frame whose payload of so many octets the caller puts next. */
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

    /** The header and body frames of a content; none for an empty body. {@code properties} as {@link PropertiesCodec} has them. */
    public static void content(ByteBuf out, int channel, byte[] properties, byte[] body, int frameMax) {
        content(claim(out, contentLength(properties, body, frameMax)), channel, properties, body, frameMax);
    }

    /** The same, into what was {@linkplain #claim claimed}. */
    public static void content(ByteBuffer out, int channel, byte[] properties, byte[] body, int frameMax) {
        begin(out, FrameReader.HEADER, channel, HEADER_FIXED + properties.length);
        out.putInt(CONTENT_CLASS << Short.SIZE); // And a weight of 0.
        end(out.putLong(body.length).put(properties));
        int max = frameMax == 0 ? Integer.MAX_VALUE : frameMax - FrameReader.OVERHEAD;
        for (int left = body.length; left > 0; left -= max) {
            int length = Math.min(max, left);
            begin(out, FrameReader.BODY, channel, length);
            end(out.put(body, body.length - left, length));
        }
    }

    /**
     * The next octets of a buffer, which count as written: the caller fills all of them. For what is written with each message, since
     * every call to one of Netty's buffers gets dearer once a process has used several kinds of them.
     */
    public static ByteBuffer claim(ByteBuf out, int length) {
        int start = out.ensureWritable(length).writerIndex();
        ByteBuffer claimed = out.nioBuffer(start, length);
        out.writerIndex(start + length);
        return claimed;
    }

    /** How many octets {@link #content} writes. */
    public static int contentLength(byte[] properties, byte[] body, int frameMax) {
        int max = frameMax == 0 ? Integer.MAX_VALUE : frameMax - FrameReader.OVERHEAD;
        int frames = body.length == 0 ? 0 : (body.length - 1) / max + 1;
        return FrameReader.OVERHEAD * (frames + 1) + HEADER_FIXED + properties.length + body.length;
    }

    /** A heartbeat. */
    public static void heartbeat(ByteBuf out) {
        end(out, begin(out, FrameReader.HEARTBEAT, 0));
    }

    /** The eight octets with which a client begins, and with which a server refuses others. */
    public static void protocolHeader(ByteBuf out) {
        out.writeBytes(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
    }
}
