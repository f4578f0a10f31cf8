package io.jumpmq.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The bytes that a connection has received but not decoded. A read usually ends inside a frame. If the next read is
 * long, usually only its first {@link #BRIDGE_BYTES} are copied to complete that frame, and the rest is decoded in
 * place. A short read is copied whole.
 */
final class UnreadBytes {
    /**
     * How many bytes of a new read are appended to a partial frame, in the hope of completing it. If that is not
     * enough, the whole read is copied.
     */
    static final int BRIDGE_BYTES = 4 << 10;

    private @Nullable ByteBuf first;

    /** The bytes that follow those of {@link #first}; null if there are none. */
    private @Nullable ByteBuf second;

    /** Appends the bytes of a socket read. This object takes over the buffer, and releases it later. */
    void add(ByteBuf read) {
        if (first == null) {
            first = read;
            return;
        }
        ByteBuf earlier = second;
        second = read;
        if (earlier != null) {
            append(first, earlier);
        }
    }

    int size() {
        return (first == null ? 0 : first.readableBytes()) + (second == null ? 0 : second.readableBytes());
    }

    /** Offers all bytes to a decoder, in one or two calls, and keeps those that it leaves. */
    void decode(Consumer<ByteBuf> decoder) {
        ByteBuf in = first;
        if (in == null) {
            return;
        }
        ByteBuf next = second;
        if (next != null) {
            boolean isBridged = next.readableBytes() > 2 * BRIDGE_BYTES && bridge(in, next, decoder);
            second = null;
            if (isBridged) {
                first = next;
                in.release();
                in = next;
            } else {
                append(in, next);
            }
        }
        decoder.accept(in);
        keepRest(in);
    }

    /** Decodes the frame that spans both buffers, and returns whether all undecoded bytes are then in the second. */
    private static boolean bridge(ByteBuf rest, ByteBuf next, Consumer<ByteBuf> decoder) {
        if (rest.readableBytes() > BRIDGE_BYTES) {
            return false;
        }
        decoder.accept(rest.discardReadBytes().writeBytes(next, BRIDGE_BYTES));
        if (rest.readableBytes() > BRIDGE_BYTES) {
            return false;
        }
        next.readerIndex(next.readerIndex() - rest.readableBytes());
        return true;
    }

    private static void append(ByteBuf to, ByteBuf read) {
        try {
            to.discardReadBytes().writeBytes(read);
        } finally {
            read.release();
        }
    }

    private void keepRest(ByteBuf in) {
        if (!in.isReadable()) {
            clear();
        } else if (in.capacity() > 2 * in.readableBytes()) {
            // The remainder is copied to a small buffer, so that the large one returns to its pool.
            first = in.alloc().buffer(in.readableBytes() * 2).writeBytes(in);
            in.release();
        }
    }

    /** Offers all bytes, possibly none, in one call, and releases them. */
    void takeAll(Consumer<ByteBuf> decoder) {
        ByteBuf next = second;
        if (first != null && next != null) {
            second = null;
            append(first, next);
        }
        decoder.accept(first == null ? Unpooled.EMPTY_BUFFER : first);
        clear();
    }

    /** Releases everything. Must not be called by the decoder. */
    void clear() {
        if (first != null) {
            first.release();
            first = null;
        }
        if (second != null) {
            second.release();
            second = null;
        }
    }
}
