package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes the values in link frames. Malformed input causes only a {@link LinkException}. */
final class Fields {
    private static final int MAX_TEXT_BYTES = 1_000;

    private Fields() {}

    static void require(boolean holds, String otherwise) throws LinkException {
        if (!holds) {
            throw new LinkException(Refusal.BAD_FRAME, otherwise);
        }
    }

    /** Null is written as zeros. */
    static void writeUuid(ByteBuf out, @Nullable UUID uuid) {
        out.writeLong(uuid == null ? 0 : uuid.getMostSignificantBits());
        out.writeLong(uuid == null ? 0 : uuid.getLeastSignificantBits());
    }

    static UUID readUuid(ByteBuf in) throws LinkException {
        require(in.readableBytes() >= 16, "truncated node identity");
        return new UUID(in.readLong(), in.readLong());
    }

    static @Nullable UUID readUuidOrNull(ByteBuf in) throws LinkException {
        UUID uuid = readUuid(in);
        return uuid.equals(new UUID(0, 0)) ? null : uuid;
    }

    /** Writes a text, cut to the length that readers accept. */
    static void writeText(ByteBuf out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        byte[] kept = bytes.length <= MAX_TEXT_BYTES ? bytes : Arrays.copyOf(bytes, MAX_TEXT_BYTES);
        out.writeShort(kept.length).writeBytes(kept);
    }

    /** Reads a text, and replaces control characters so that it cannot forge a log line. */
    static String readText(ByteBuf in) throws LinkException {
        require(in.readableBytes() >= 2, "truncated or oversized text field");
        int length = in.readUnsignedShort();
        require(length <= MAX_TEXT_BYTES && length <= in.readableBytes(), "truncated or oversized text field");
        return in.readCharSequence(length, StandardCharsets.UTF_8).toString().replaceAll("\\p{Cntrl}", "?");
    }

    static byte[] readBytes(ByteBuf in, int length) throws LinkException {
        require(in.readableBytes() >= length, "truncated field");
        byte[] bytes = new byte[length];
        in.readBytes(bytes);
        return bytes;
    }
}
