package io.jumpmq.amqp;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;

/**
 * Finds complete frames in a buffer of received bytes. A frame consists of type (1 octet), channel (2), size (4),
 * payload, and the end octet 206. Nothing is copied or allocated: the payload is exposed as an index and a length in
 * the buffer.
 */
public final class FrameReader {
    public static final int METHOD = 1;
    public static final int HEADER = 2;
    public static final int BODY = 3;
    public static final int HEARTBEAT = 8;

    /** The framing octets before and after a payload. */
    public static final int OVERHEAD = 8;

    static final int END = 206;
    static final int PREFIX = 7;

    /** A body frame is read in parts once this many bytes of its payload have arrived. */
    private static final int MIN_FIRST_PART = 2 << 10;

    private long payloadMax;
    private int type;
    private int channel;
    private int payloadIndex;
    private int payloadLength;
    private int missingBytes;

    /** Creates a reader for frames of up to {@code frameMax} octets, including the framing; 0 for no limit. */
    public FrameReader(int frameMax) {
        frameMax(frameMax);
    }

    /** Changes the frame size limit, for example after connection.tune-ok. */
    public void frameMax(int frameMax) {
        payloadMax = frameMax == 0 ? Integer.MAX_VALUE : frameMax - OVERHEAD;
    }

    /**
     * Consumes the next frame if it is complete. Otherwise returns false and leaves the buffer unchanged.
     *
     * @throws AmqpException if the frame is malformed or too large
     */
    public boolean next(ByteBuf in) {
        if (in.readableBytes() < PREFIX || missingBytes > 0) {
            return false;
        }
        int start = in.readerIndex();
        long length = in.getUnsignedInt(start + 3);
        // As in RabbitMQ, a frame may be 8 bytes too long, because some clients do not count the framing towards
        // frame_max.
        if (length > payloadMax + OVERHEAD) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR,
                    "type " + in.getUnsignedByte(start) + ", all octets = <<>>: {frame_too_large," + length + ","
                            + payloadMax + "}");
        }
        if (in.readableBytes() < PREFIX + length + 1) {
            return false;
        }
        type = in.getUnsignedByte(start);
        channel = in.getUnsignedShort(start + 1);
        takeToEnd(in, start + PREFIX, (int) length);
        return true;
    }

    /**
     * Reads the next part of a long body frame that has not fully arrived, so that the frame need not be buffered
     * whole. Call it when {@link #next} has returned false. The last part is never empty, and is returned only together
     * with a valid end octet.
     */
    public boolean nextPart(ByteBuf in) {
        if (missingBytes == 0) {
            return firstPart(in);
        }
        int missing = missingBytes;
        if (in.readableBytes() <= missing) {
            return takePart(in, in.readerIndex(), missing);
        }
        missingBytes = 0;
        takeToEnd(in, in.readerIndex(), missing);
        return true;
    }

    private boolean firstPart(ByteBuf in) {
        int start = in.readerIndex();
        if (in.readableBytes() < PREFIX + MIN_FIRST_PART || in.getByte(start) != BODY) {
            return false;
        }
        type = BODY;
        channel = in.getUnsignedShort(start + 1);
        return takePart(in, start + PREFIX, in.getInt(start + 3));
    }

    private boolean takePart(ByteBuf in, int index, int missing) {
        int length = Math.min(in.writerIndex() - index, missing - 1);
        if (length <= 0) {
            return false;
        }
        payloadIndex = index;
        payloadLength = length;
        missingBytes = missing - length;
        in.readerIndex(index + length);
        return true;
    }

    /** The bytes of the frame's payload that remain for later {@linkplain #nextPart parts}. */
    public int missingBytes() {
        return missingBytes;
    }

    /** Puts back a frame, or the first part of one, that began at this index. */
    public void rewind(ByteBuf in, int start) {
        in.readerIndex(start);
        missingBytes = 0;
    }

    private void takeToEnd(ByteBuf in, int index, int length) {
        payloadIndex = index;
        payloadLength = length;
        int end = in.getUnsignedByte(payloadIndex + payloadLength);
        if (end != END) {
            throw new AmqpException(ReplyCode.FRAME_ERROR, snippet(in) + ": {invalid_frame_end_marker," + end + "}");
        }
        in.readerIndex(payloadIndex + payloadLength + 1);
    }

    /** Describes the frame's type and first bytes in RabbitMQ's format, for an error reply. */
    public String snippet(ByteBuf in) {
        return "type " + type + ", " + OctetText.snippet(in, payloadIndex, payloadLength);
    }

    public int type() {
        return type;
    }

    public int channel() {
        return channel;
    }

    public int payloadIndex() {
        return payloadIndex;
    }

    public int payloadLength() {
        return payloadLength;
    }
}
