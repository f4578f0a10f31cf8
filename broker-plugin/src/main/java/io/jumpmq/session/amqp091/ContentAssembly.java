package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.session.HeldMemory;
import io.jumpmq.session.MessageSizeLimit;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.function.Supplier;

/**
 * Assembles a message from the header frame and body frames that follow basic.publish. Consecutive messages with equal
 * properties, which are common, share one header object.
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

    /**
     * Once this fraction (1/n) of a body has arrived, its announced size is trusted and the whole array is allocated,
     * so that it need not be copied again.
     */
    private static final int TRUSTED_PART = 16;

    private final MessageSizeLimit sizeLimit;
    private final HeldMemory memory;
    private final Supplier<ClusterRecord> cluster;
    private Expects expects = Expects.METHOD;
    private MessageHeader header = BasicFormat.INSTANCE.header(MessageProperties.NONE);
    private byte[] body = NO_BODY;
    private int bodySize;
    private int received;
    private int heldBytes;

    ContentAssembly(MessageSizeLimit sizeLimit, HeldMemory memory, Supplier<ClusterRecord> cluster) {
        this.sizeLimit = sizeLimit;
        this.memory = memory;
        this.cluster = cluster;
    }

    /** Starts a message: a header frame must come next. */
    void begin() {
        expects = Expects.HEADER;
    }

    /** Whether the next frame must be a method frame. */
    boolean expectsMethod() {
        return expects == Expects.METHOD;
    }

    /**
     * Processes a header or body frame, and returns true when the message is complete.
     *
     * @throws AmqpException if another type of frame was expected, or the content is invalid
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

    /** The error for a method frame that arrives in the middle of a message. */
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
        // Rejects malformed properties before anything relies on them.
        PropertiesCodec.decode(taken, cluster.get().has(CatalogFeature.BINARY_IDS));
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

    /** Grows the body array as data arrives, because the size that the client announced cannot be trusted. */
    private void grow(int needed) {
        int size = needed == bodySize ? bodySize : (int) Math.min(bodySize, nextCapacity(needed));
        if (needed < bodySize) {
            hold(size);
        }
        body = Arrays.copyOf(body, size);
    }

    /**
     * Chooses the next size of the body array. If there is no memory for the whole body, the array grows only a little
     * beyond the bytes received, and reading then pauses.
     */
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

    /** Discards a partly received message. */
    void abandon() {
        body = NO_BODY;
        hold(0);
    }

    MessageHeader header() {
        return header;
    }

    /** Returns the body, and passes its ownership to the caller. */
    byte[] takeBody() {
        byte[] taken = body;
        body = NO_BODY;
        return taken;
    }

    private static AmqpException unexpected(String what) {
        return new AmqpException(ReplyCode.UNEXPECTED_FRAME, what);
    }
}
