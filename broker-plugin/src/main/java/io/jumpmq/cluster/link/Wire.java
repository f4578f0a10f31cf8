package io.jumpmq.cluster.link;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The field encodings that all messages between nodes share. Malformed input causes an {@link IllegalArgumentException}
 * or an {@link IndexOutOfBoundsException}, and never an allocation larger than the input.
 */
public final class Wire {
    private Wire() {}

    /** Throws an {@link IllegalArgumentException} with the given text unless the condition holds. */
    public static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /** Reads an int, which must not be negative. */
    public static int readCount(ByteBuf in) {
        int count = in.readInt();
        require(count >= 0, "negative count");
        return count;
    }

    public static void writeBytes(ByteBuf out, byte[] bytes) {
        out.writeInt(bytes.length).writeBytes(bytes);
    }

    public static byte[] readBytes(ByteBuf in) {
        int length = readCount(in);
        require(length <= in.readableBytes(), "truncated field");
        byte[] bytes = new byte[length];
        in.readBytes(bytes);
        return bytes;
    }

    public static void writeString(ByteBuf out, String text) {
        writeBytes(out, text.getBytes(UTF_8));
    }

    public static String readString(ByteBuf in) {
        return new String(readBytes(in), UTF_8);
    }

    public static ByteBuf writeUuid(ByteBuf out, UUID id) {
        return out.writeLong(id.getMostSignificantBits()).writeLong(id.getLeastSignificantBits());
    }

    public static <T> void writeList(ByteBuf out, Collection<T> elements, BiConsumer<ByteBuf, T> write) {
        out.writeInt(elements.size());
        elements.forEach(element -> write.accept(out, element));
    }

    public static <T> List<T> readList(ByteBuf in, Function<ByteBuf, T> read) {
        List<T> elements = new ArrayList<>();
        for (int left = readCount(in); left > 0; left--) {
            elements.add(read.apply(in));
        }
        return elements;
    }
}
