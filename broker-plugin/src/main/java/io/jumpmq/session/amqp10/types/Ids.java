package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What messages are told apart by ({@link Values#id}) in protocols that know text alone. */
public final class Ids {
    private static final String URN = "urn:uuid:";

    private Ids() {}

    /** As text: a UUID as a URN, a number in decimal; bytes as one character each. */
    public static @Nullable String text(@Nullable Object id) {
        if (id instanceof UUID uuid) {
            return URN + uuid;
        } else if (id instanceof Long number) {
            return Long.toUnsignedString(number);
        }
        return id instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : (String) id;
    }

    /** Writes one with its own type. */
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

    /** Writes text as what it was made of, if that was a UUID; any other stays text. */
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
            return text.equals(URN + uuid) ? uuid : null; // Only what comes back as it was.
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
