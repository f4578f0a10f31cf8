package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.session.HeldMemory;
import io.jumpmq.session.MessageSizeLimit;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * Puts a content together: after a method that announces one come a header frame and as many body frames as it takes.
 * Equal properties, as a publisher's mostly are, share one header.
 */
final class ContentAssembly {
    private enum Expects {
        METHOD,
        HEADER,
        BODY
    }

    private static final int CONTENT_CLASS = 60;
    private static final int HEADER_FIXED = 12;
    private static final byte[] NO_BODY = {};

    /** Once this fraction of a body has arrived, all of it is allocated, so that it is not copied again to grow. */
    private static final int TRUSTED_PART = 16;

    private final MessageSizeLimit sizeLimit;
    private final HeldMemory memory;
    private Expects expects = Expects.METHOD;
    private MessageHeader header = BasicFormat.INSTANCE.header(MessageProperties.NONE);
    private byte[] body = NO_BODY;
    private int bodySize;
    private int received;
    private int heldBytes;

    ContentAssembly(MessageSizeLimit sizeLimit, HeldMemory memory) {
        this.sizeLimit = sizeLimit;
        this.memory = memory;
    }

    /** A method has announced a content. */
    void begin() {
        expects = Expects.HEADER;
    }

    /** Whether a method frame is due. */
    boolean expectsMethod() {
        return expects == Expects.METHOD;
    }

    /**
     * Takes a frame that is no method frame; true when the content is whole.
     *
     * @throws AmqpException when another frame is due, or the content breaks a rule
     */
    boolean onFrame(InboundFrames frame) {
        int type = frame.type();
        return switch (expects) {
            case METHOD -> throw unexpected("expected method frame, got non method frame instead");
            case HEADER -> {
                if (type != FrameReader.HEADER) {
                    throw unexpected("expected content header for class 60, got non content header frame instead");
                }
                yield onHeader(frame.buffer(), frame.payloadIndex(), frame.payloadLength());
            }
            case BODY -> {
                if (type != FrameReader.BODY) {
                    throw unexpected("expected content body, got non content body frame instead");
                }
                yield onBody(frame);
            }
        };
    }

    /** A method frame came where the rest of a content is due. */
    AmqpException unexpectedMethod() {
        return unexpected(
                expects == Expects.HEADER
                        ? "expected content header for class 60, got non content header frame instead"
                        : "expected content body, got non content body frame instead");
    }

    private boolean onHeader(ByteBuf in, int index, int length) {
        int contentClass = in.getUnsignedShort(index);
        if (contentClass != CONTENT_CLASS) {
            throw unexpected("expected content header for class 60, got one for class " + contentClass + " instead");
        }
        long size = in.getLong(index + 4);
        if (size < 0 || size > sizeLimit.bytes()) {
            expects = Expects.METHOD;
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, sizeLimit.refusal(size, "configured max size"));
        }
        takeProperties(in, index + HEADER_FIXED, length - HEADER_FIXED);
        bodySize = (int) size;
        received = 0;
        body = NO_BODY;
        expects = bodySize == 0 ? Expects.METHOD : Expects.BODY;
        return bodySize == 0;
    }

    private void takeProperties(ByteBuf in, int index, int length) {
        byte[] last = header.encoded();
        if (last.length == length && isEqual(last, in, index)) {
            return;
        }
        byte[] taken = new byte[length];
        in.getBytes(index, taken);
        PropertiesCodec.decode(taken); // Refuses what is malformed, before anybody relies on it.
        header = BasicFormat.INSTANCE.header(taken);
    }

    private static boolean isEqual(byte[] last, ByteBuf in, int index) {
        for (int i = 0; i < last.length; i++) {
            if (in.getByte(index + i) != last[i]) {
                return false;
            }
        }
        return true;
    }

    private boolean onBody(InboundFrames frame) {
        int length = frame.payloadLength();
        int excess = length + frame.missingBytes() - (bodySize - received);
        if (excess > 0) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR,
                    "content body exceeds its declared size of " + bodySize + " bytes by " + excess);
        }
        if (received + length > body.length) {
            grow(received + length);
        }
        frame.buffer().getBytes(frame.payloadIndex(), body, received, length);
        received += length;
        if (received < bodySize) {
            return false;
        }
        hold(0);
        expects = Expects.METHOD;
        return true;
    }

    /** A body's array grows with what arrives: its announced size is only a client's word. */
    private void grow(int needed) {
        int size = needed == bodySize ? bodySize : (int) Math.min(bodySize, nextCapacity(needed));
        if (needed < bodySize) {
            hold(size);
        }
        body = Arrays.copyOf(body, size);
    }

    /** Without memory for the whole body, the array takes little more than the current read, which is the last one for now. */
    private long nextCapacity(long needed) {
        if (!memory.mayReceive(bodySize - body.length)) {
            return needed + needed / TRUSTED_PART;
        }
        return needed >= bodySize / TRUSTED_PART ? bodySize : Math.max(2L * body.length, needed);
    }

    private void hold(int bytes) {
        memory.hold(bytes - heldBytes);
        heldBytes = bytes;
    }

    /** Forgets what has come of a content. */
    void abandon() {
        body = NO_BODY;
        hold(0);
    }

    MessageHeader header() {
        return header;
    }

    /** The body, which is the caller's from now on. */
    byte[] takeBody() {
        byte[] taken = body;
        body = NO_BODY;
        return taken;
    }

    private static AmqpException unexpected(String what) {
        return new AmqpException(ReplyCode.UNEXPECTED_FRAME, what);
    }
}
