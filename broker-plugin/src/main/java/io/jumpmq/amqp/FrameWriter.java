package io.jumpmq.amqp;

import io.netty.buffer.ByteBuf;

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
        prefix(out, type, channel, 0);
        return start;
    }

    private static void prefix(ByteBuf out, int type, int channel, int length) {
        out.writeMedium(type << Short.SIZE | channel);
        out.writeInt(length);
    }

    /** Closes the frame that {@link #begin} opened at {@code start}. */
    public static void end(ByteBuf out, int start) {
        out.setInt(start + 3, out.writerIndex() - start - FrameReader.PREFIX);
        out.writeByte(FrameReader.END);
    }

    /** The header and body frames of a content; none for an empty body. {@code properties} as {@link BasicProperties} has them. */
    public static void content(ByteBuf out, int channel, byte[] properties, byte[] body, int frameMax) {
        prefix(out, FrameReader.HEADER, channel, HEADER_FIXED + properties.length);
        out.writeInt(CONTENT_CLASS << Short.SIZE); // And a weight of 0.
        out.writeLong(body.length);
        out.writeBytes(properties);
        out.writeByte(FrameReader.END);
        int max = frameMax == 0 ? Integer.MAX_VALUE : frameMax - FrameReader.OVERHEAD;
        for (int from = 0; from < body.length; from += max) {
            int length = Math.min(max, body.length - from);
            prefix(out, FrameReader.BODY, channel, length);
            out.writeBytes(body, from, length);
            out.writeByte(FrameReader.END);
            if (max == Integer.MAX_VALUE) {
                break;
            }
        }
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
