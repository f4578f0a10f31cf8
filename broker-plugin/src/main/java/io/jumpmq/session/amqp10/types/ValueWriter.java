package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes values with their types, and sections. A null of Java is a null. */
public final class ValueWriter {
    private static final int MAX_SHORT = 255;

    private ValueWriter() {}

    /** What a section begins with; its value follows. */
    public static void section(ByteBuf out, int section) {
        out.writeByte(TypeCode.DESCRIBED).writeByte(TypeCode.SMALL_ULONG).writeByte(section);
    }

    /**
     * Begins a list, a map or an array.
     *
     * @return for {@link #end}
     */
    public static int begin(ByteBuf out, int type) {
        return beginItem(out.writeByte(type));
    }

    /** The same within an array, whose items share their type. */
    public static int beginItem(ByteBuf out) {
        return out.writeLong(0).writerIndex();
    }

    /** Ends what {@link #begin} began; of a map, keys and values are items. */
    public static void end(ByteBuf out, int begun, int items) {
        out.setInt(begun - Long.BYTES, Integer.BYTES + out.writerIndex() - begun);
        out.setInt(begun - Integer.BYTES, items);
    }

    public static void string(ByteBuf out, @Nullable String text) {
        if (text == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            block(out, TypeCode.STRING8, text.getBytes(UTF_8));
        }
    }

    /** An array. */
    public static void strings(ByteBuf out, List<String> texts) {
        int array = begin(out, TypeCode.ARRAY32);
        out.writeByte(TypeCode.STRING32);
        for (String text : texts) {
            byte[] bytes = text.getBytes(UTF_8);
            out.writeInt(bytes.length).writeBytes(bytes);
        }
        end(out, array, texts.size());
    }

    /** A string; or a binary, if the bytes are no UTF-8. */
    public static void text(ByteBuf out, byte[] bytes) {
        boolean isText = ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8);
        block(out, isText ? TypeCode.STRING8 : TypeCode.BINARY8, bytes);
    }

    /** Symbols are ASCII; what else a client of another protocol has named something stays as it is. */
    public static void symbol(ByteBuf out, @Nullable String text) {
        if (text == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            block(out, TypeCode.SYMBOL8, text.getBytes(UTF_8));
        }
    }

    public static void binary(ByteBuf out, byte @Nullable [] bytes) {
        if (bytes == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            block(out, TypeCode.BINARY8, bytes);
        }
    }

    /** The type is that of up to 255 bytes; longer ones have another. */
    private static void block(ByteBuf out, int type, byte[] bytes) {
        if (bytes.length <= MAX_SHORT) {
            out.writeByte(type).writeByte(bytes.length);
        } else {
            out.writeByte(type + TypeCode.STRING32 - TypeCode.STRING8).writeInt(bytes.length);
        }
        out.writeBytes(bytes);
    }

    public static void truth(ByteBuf out, boolean truth) {
        out.writeByte(truth ? TypeCode.TRUE : TypeCode.FALSE);
    }

    public static void ulong(ByteBuf out, long number) {
        out.writeByte(TypeCode.ULONG).writeLong(number);
    }

    /** Up to 32 bits. */
    public static void uint(ByteBuf out, long number) {
        out.writeByte(TypeCode.UINT).writeInt((int) number);
    }

    /** In milliseconds since 1970. */
    public static void timestamp(ByteBuf out, @Nullable Long millis) {
        if (millis == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            out.writeByte(TypeCode.TIMESTAMP).writeLong(millis);
        }
    }
}
