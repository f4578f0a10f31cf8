package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;

/**
 * Writes the frames of the protocol between nodes, and finds the end of a partly received one. See {@link FrameType}
 * for the layout.
 */
final class Frames {
    static final int LENGTH_BYTES = 4;

    /**
     * The space that is reserved for a frame that is not a message. The buffer grows for a longer one, such as a
     * goodbye with a long reason.
     */
    private static final int EXPECTED_BYTES = 256;

    private Frames() {}

    /** How many more bytes are needed to complete the length field or the frame. */
    static int missingBytes(ByteBuf begun) {
        int readable = begun.readableBytes();
        return readable < LENGTH_BYTES
                ? LENGTH_BYTES - readable
                : LENGTH_BYTES + begun.getInt(begun.readerIndex()) - readable;
    }

    /** Writes a small frame, and returns its content, which is valid until the next frame is written. */
    static ByteBuf write(LinkOutput out, FrameType type, Consumer<ByteBuf> content) {
        ByteBuf buffer = out.reserve(EXPECTED_BYTES);
        int start = buffer.writerIndex();
        buffer.writeInt(0).writeByte(type.code());
        int contentStart = buffer.writerIndex();
        content.accept(buffer);
        buffer.setInt(start, buffer.writerIndex() - start - LENGTH_BYTES);
        return buffer.slice(contentStart, buffer.writerIndex() - contentStart);
    }
}
