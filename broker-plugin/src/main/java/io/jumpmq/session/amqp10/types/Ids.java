package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Converts message ids and correlation ids ({@link Values#id}) to and from text, for protocols whose ids are strings.
 */
public final class Ids {
    private static final String URN = "urn:uuid:";

    private Ids() {}

    /**
     * Converts an id to text: a UUID becomes a URN, a number becomes decimal, and each byte of a binary becomes one
     * character.
     */
    public static @Nullable String text(@Nullable Object id) {
        if (id instanceof UUID uuid) {
            return URN + uuid;
        } else if (id instanceof Long number) {
            return Long.toUnsignedString(number);
        }
        return id instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : (String) id;
    }

    /** Writes an id with its original AMQP 1.0 type. */
    public static void write(ByteBuf out, @Nullable Object id) {
        if (id instanceof UUID uuid) {
            out.writeByte(TypeCode.UUID);
            out.writeLong(uuid.getMostSignificantBits()).writeLong(uuid.getLeastSignificantBits());
        } else if (id instanceof Long number) {
            ValueWriter.ulong(out, number);
        } else if (id instanceof byte[] bytes) {
            ValueWriter.binary(out, bytes);
        } else {
            ValueWriter.string(out, (String) id);
        }
    }

    /** Writes a text id as a UUID if it is a UUID's URN, and otherwise as a string. */
    public static void writeText(ByteBuf out, @Nullable String text) {
        UUID uuid = text == null ? null : uuid(text);
        write(out, uuid == null ? text : uuid);
    }

    private static @Nullable UUID uuid(String text) {
        if (!text.startsWith(URN)) {
            return null;
        }
        try {
            UUID uuid = UUID.fromString(text.substring(URN.length()));
            return text.equals(URN + uuid) ? uuid : null; // Accept only the canonical spelling.
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
